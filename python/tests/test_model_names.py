"""A name means one model, and a model is replaced only by one with the same target."""

import contextlib
import json
import random
import shlex
import shutil
from urllib.request import Request, urlopen

import pytest
from harness import Deployment
from servers.process import http_request, wait_until

import gradmill

QUICK = "--preset fast --hidden 16 --members 2 --epochs 40"
TARGETS = {
    "price": "--target price --ignore rent,sold,rooms",
    "rent": "--target rent --ignore price,sold,rooms",
    "sold": "--target sold --ignore price,rent,rooms",
    "rooms": "--target rooms --ignore price,rent,sold --task regression",
    "room class": "--target rooms --ignore price,rent,sold --task classification",
}


class Workplace(Deployment):
    def table(self, name, seed=0):
        draw = random.Random(seed)
        lines = ["area,age,rooms,price,rent,sold"]
        for _ in range(120):
            area, age = draw.uniform(40, 200), draw.uniform(0, 50)
            price, rent = 3000 * area + draw.gauss(0, 6e4), 9 * area + draw.gauss(0, 200)
            rooms = 1 + (area + draw.gauss(0, 20) > 90) + (area + draw.gauss(0, 20) > 150)
            sold = "yes" if area + draw.gauss(0, 30) > 120 else "no"
            lines.append(f"{area:.1f},{age:.1f},{rooms},{price:.0f},{rent:.1f},{sold}")
        (self.directory / f"{name}.csv").write_text("\n".join(lines) + "\n")

    def cli(self, command, code=0):
        done = self.run("gradmill", *shlex.split(command), GRADMILL_COORDINATOR=self.addresses)
        assert done.returncode == code, done.stderr
        return done.stdout + done.stderr

    def train(self, name, target, options=""):
        return self.cli(f"train {name}.csv {TARGETS[target]} {QUICK} {options}")

    def post(self, path, body):
        url = f"http://127.0.0.1:{self.coordinators[0].http_port}{path}"
        return post(url, body)

    def files(self, name):
        paths = self.directory.glob(f"{name}*.safetensors")
        return {path.stem: path.read_bytes() for path in paths if ".previous" not in path.name}


def post(url, body):
    request = Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urlopen(request, timeout=30) as response:
        return json.load(response)


@pytest.fixture(scope="module")
def work():
    with Workplace() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        yield started


def uses_of(name):
    return [
        f"predict {name} one.csv",
        f"evaluate {name} one.csv --resamples 0",
        f"explain {name} one.csv",
        f"model show {name}",
        f"model export {name} --output exported.safetensors",
        f"job submit predict --model {name} --data one.csv",
        f"train one.csv --recipe-from {name} --model repeated",
        f"train one.csv --recipe-from {name} --model repeated --threads 1 --local",
    ]


def test_a_bare_name_works_only_while_the_file_is_the_champion(work):
    work.table("one")
    work.train("one", "price")
    work.train("one", "price")  # Another job, but the same model.
    for command in uses_of("one"):
        work.cli(command)
    work.table("one", seed=1)
    work.train("one", "price")
    *remote, local = uses_of("one")
    for command in [*remote, "serve one --port 0"]:
        refusal = work.cli(command, code=2)
        assert "(version 3)" in refusal
        assert "write one.safetensors or one@champion" in refusal
    work.cli(local)
    assert "one@1" in work.cli("predict one@champion one.csv")
    work.cli("predict one.safetensors one.csv")
    work.cli("model promote one@3")
    work.cli("predict one one.csv")


def test_neither_a_local_fit_nor_a_stopped_cluster_hides_the_champion(work, monkeypatch):
    work.table("old")
    work.train("old", "price")
    work.table("old", seed=1)
    work.train("old", "price")
    monkeypatch.chdir(work.directory)
    monkeypatch.setenv("GRADMILL_COORDINATOR", work.addresses)
    with pytest.raises(ValueError, match="write old.safetensors or old@champion"):
        gradmill.AutoRegressor(recipe_from="old").fit("old.csv", "price")
    gradmill.AutoRegressor(recipe_from="old.safetensors").fit("old.csv", "price")

    monkeypatch.delitem(work.environment, "GRADMILL_COORDINATOR")
    home = {"XDG_STATE_HOME": "stopped", "XDG_CONFIG_HOME": "stopped"}
    home = {name: str(work.directory / place) for name, place in home.items()}
    assert work.run("gradmill", "predict", "old", "old.csv", **home).returncode == 0
    (work.directory / "stopped/gradmill/local-nodes").mkdir(parents=True)
    assert "old@champion" in work.run("gradmill", "predict", "old", "old.csv", **home).stderr


def test_a_bare_name_is_not_guessed(work):
    work.table("two")
    work.train("two", "price", "--local")
    work.cli("predict two two.csv")
    absent = f"--coordinator 127.0.0.1:{work.reserve_port()}"
    assert "write two.safetensors" in work.cli(f"predict two two.csv {absent}", code=4)
    work.cli(f"predict two.safetensors two.csv {absent}")
    work.train("two", "rent", "--local --output two")
    assert "write two.safetensors or ./two" in work.cli("predict two two.csv --local", code=2)
    assert "rent" in work.cli("predict ./two two.csv --output -")


def test_a_model_without_a_champion_needs_a_version(work):
    (work.directory / "noise.csv").write_text("x,y\n" + "1,a\n1,b\n2,a\n2,b\n" * 50)
    work.cli(f"train noise.csv {QUICK}")
    assert "write noise.safetensors or noise@1" in work.cli("predict noise noise.csv", code=2)
    (work.directory / "noise.safetensors").unlink()
    for command in "predict noise noise.csv", "job submit predict --model noise --data noise.csv":
        assert "model promote noise@1" in work.cli(command, code=6)
    with pytest.raises(LookupError, match="no champion"):
        gradmill.Client(work.addresses).load_model("noise")
    status, body = http_request(work.coordinators[0].http_port, "/api/v1/models/noise/file")
    assert (status, json.loads(body)["diagnostic"]["code"]) == (404, "no_champion")
    work.cli("predict noise@1 noise.csv")


@pytest.mark.parametrize("place", ["--local", ""])
def test_each_target_keeps_its_own_name_in_any_order(work, place):
    name = "here" if place else "there"
    work.table(name)
    names = {}
    for target in random.Random(len(place)).sample(2 * list(TARGETS), 2 * len(TARGETS)):
        before = work.files(name)
        command = shlex.split(f"train {name}.csv {TARGETS[target]} {QUICK} {place}")
        result = work.client(*command)
        chosen = result["model"].removesuffix(".safetensors")
        assert names.setdefault(target, chosen) == chosen
        assert place or result["registered"].split("@")[0] == chosen
        before.pop(chosen, None)
        assert before.items() <= work.files(name).items()
    assert set(names.values()) == set(work.files(name))
    assert len(set(names.values())) == len(TARGETS)


def test_the_coordinator_names_the_models_of_stored_data(work):
    work.table("stored")
    work.cli("file put stored.csv stored.csv")
    jobs = [
        work.post(
            "/api/v1/jobs",
            {"data_id": "store:stored.csv", "label": label, "ignore": [other], "preset": "fast"},
        )["job_id"]
        for label, other in [("price", "rent"), ("rent", "price")]
    ]
    client = gradmill.Client(work.addresses)
    for job in jobs:
        work.cli(f"job follow {job}")
    registered = [client.job(job)["registered"] for job in jobs]
    assert registered in (["stored@1", "stored-rent@1"], ["stored-price@1", "stored@1"])
    output = work.cli(f"train store:stored.csv {TARGETS['sold']} {QUICK}")
    assert "registered as stored-sold@1; model saved to stored-sold.safetensors" in output
    assert not set(jobs) & set(work.client("gc", "--keep-jobs", 0, "--dry-run")["jobs"])


def test_a_chosen_file_keeps_a_model_with_another_target(work):
    work.table("chosen")
    work.train("chosen", "price", "--local --output mine.safetensors")
    price = work.files("mine")["mine"]
    for _ in range(2):
        work.train("chosen", "rent", "--local --output mine.safetensors")
    rent = work.files("mine")["mine"]
    assert work.files("mine") == {"mine": rent, "mine-price": price}
    work.cli("model export mine-price.safetensors --output mine.safetensors")
    assert work.files("mine") == {"mine": price, "mine-price": price, "mine-rent": rent}


def test_no_way_of_promoting_changes_the_target_unless_forced(work):
    work.table("kinds")
    for target in "rooms", "price", "room class":
        work.train("kinds", target, "--model kinds")
    client = gradmill.Client(work.addresses)
    for version in "kinds@2", "kinds@3":
        assert "but kinds@1 predicts the value of 'rooms'" in work.cli(
            f"model promote {version} --validation kinds.csv", code=2
        )
        for promote in client.promote_model, client.set_model_alias:
            with pytest.raises(ValueError, match="but kinds@1 predicts"):
                promote(version)
    work.cli("predict kinds kinds.csv")  # The file still holds the champion.
    assert "instead of the value of 'rooms'" in work.cli("model promote kinds@2 --force")
    work.cli("model rollback kinds")


def test_a_promotion_lists_changed_columns_and_constraints(work):
    work.table("changes")
    train = "train changes.csv --target sold --preset fast --learners trees"
    work.cli(f"{train} --ignore price,rent --monotone area=increasing")
    work.cli(f"{train} --ignore price,age --as rooms=category")
    output = work.cli("model promote changes@2 --force")
    assert "new columns: 'rent' (number)" in output
    assert "dropped columns: 'age' (number)" in output
    assert "changed columns: 'rooms' (category, was number)" in output
    assert "dropped constraints: monotone 'area' (increasing)" in output


def test_a_server_keeps_its_target_and_follows_only_promotions(work):
    work.table("served")
    work.train("served", "price", "--local")
    work.train("served", "rent", "--local")
    with (
        contextlib.chdir(work.directory),
        gradmill.serve("served", port=0, cluster=work.addresses, reload_interval=0.05) as server,
    ):

        def failures():
            with urlopen(server.url + "/metrics", timeout=30) as response:
                lines = response.read().decode().splitlines()
            name = "gradmill_reload_failures_total"
            return sum(float(line.split()[-1]) for line in lines if line.startswith(name))

        def value():
            return post(server.url + "/predict", {"area": 100, "age": 5})["predictions"][0]["value"]

        first = value()
        shutil.copy("served-rent.safetensors", "next")
        shutil.move("next", "served.safetensors")
        wait_until(failures, "the refusal of the other target")
        assert value() == first

        (work.directory / "served.safetensors").unlink()
        work.table("served", seed=1)
        work.train("served", "price")
        wait_until(lambda: value() != first, "the champion")
        champion = value()
        work.table("served", seed=2)
        work.train("served", "price")
        work.cli("predict served@2 served.csv")  # Several reload intervals pass.
        assert value() == champion
        work.cli("model promote served@2")
        wait_until(lambda: value() != champion, "the promotion")
