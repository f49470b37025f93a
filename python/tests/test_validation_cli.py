"""Validation splits, sample weights, leak warnings and kinds of label, on the command line."""

import re
import shlex

import numpy as np
import pandas as pd
import pytest
from harness import Deployment

SMALL = "--hidden 32 --members 4 --epochs 30 --output m.safetensors"
FAST = "--preset fast --output m.safetensors"


def text_of(warning):
    remedy = warning["remedy"]
    return warning["message"] + (f"; --{remedy['option']} {remedy['value']}" if remedy else "")


class Tables(Deployment):
    def write(self, name, frame):
        frame.to_csv(self.directory / name, index=False)

    def json(self, command, local=True):
        return self.client(*shlex.split(command), at="" if local else None)

    def text(self, command, code=0):
        done = self.run("gradmill", *shlex.split(command))
        assert done.returncode == code, done.stderr
        return done.stdout + done.stderr

    def predict(self, frame, options=""):
        self.write("new.csv", frame)
        self.text(f"predict m new.csv --output out.csv {options}")
        return pd.read_csv(self.directory / "out.csv")

    def warnings(self, frame, options=""):
        self.write("described.csv", frame)
        return "\n".join(map(text_of, self.json(f"describe described.csv {options}")["warnings"]))


@pytest.fixture(scope="module")
def tables():
    with Tables() as started:
        started.add_coordinator("--state-dir", "state")
        started.add_node(task_delay=None)
        started.wait_for_nodes()
        yield started


def recordings():
    """Ten similar recordings per bird. Its sex is unrelated to them, but can be memorised."""
    random = np.random.default_rng(1)
    bird = np.arange(500) // 10
    pitches = random.normal(size=(50, 6))[bird] + random.normal(0, 0.1, (500, 6))
    frame = pd.DataFrame(pitches).add_prefix("pitch")
    return frame.assign(ring=[f"R{n}" for n in bird], sex=np.where(bird % 2, "f", "m"))


def visitors():
    random = np.random.default_rng(2)
    rain = random.integers(0, 2, 500)
    count = 100 + 0.3 * np.arange(500) - 15 * rain + random.normal(0, 3, 500)
    return pd.DataFrame(
        {"opened": pd.date_range("2019-03-01", periods=500), "rain": rain, "y": count}
    )


def points():
    return pd.DataFrame(np.random.default_rng(3).normal(size=(400, 2)), columns=["a", "b"])


def test_suggests_the_group_column(tables):
    frame = recordings()
    assert "--group ring" in tables.warnings(frame)
    assert "--group ring" in tables.warnings(frame, "--ignore ring")
    assert "--group ring" in tables.warnings(frame.assign(ring=frame.index // 10))
    assert not tables.warnings(frame, "--group ring")


def test_suggests_the_time_column(tables):
    frame = visitors()
    assert "--time opened" in tables.warnings(frame.sample(frac=1, random_state=0))
    assert "--time opened" in tables.warnings(frame.assign(y=np.sin(frame.index)))
    assert not tables.warnings(frame, "--time opened")


def test_suggests_nothing_for_independent_rows(tables):
    random = np.random.default_rng(4)
    town, age, shop = random.integers(0, 30, (3, 400))
    frame = points().assign(
        town=[f"t{n}" for n in town],
        shop_id=[f"s{n}" for n in shop],
        age=age,
        born=random.permutation(pd.date_range("1990-01-01", periods=400)),
        y=town + age + random.normal(size=400),
    )
    assert not tables.warnings(frame)


@pytest.mark.parametrize("options", [SMALL, "--hidden 64 --rounds 50"])
def test_groups_prevent_memorisation_from_counting(tables, options):
    tables.write("birds.csv", recordings())
    assert tables.json(f"train birds.csv --ignore ring {options}")["validation_error"] < 0.1
    assert tables.json(f"train birds.csv --group ring {options}")["validation_error"] > 0.2


def test_few_groups_limit_the_folds(tables):
    tables.write("birds.csv", recordings()[:30])
    assert len(tables.json(f"train birds.csv --group ring {SMALL}")["members"]) == 3


def test_a_forecast_is_compared_with_the_training_mean(tables):
    frame = visitors()
    tables.write("growth.csv", frame.assign(y=frame.index + 0.5))
    assert "guessing" not in tables.text(f"train growth.csv --time opened {SMALL}")
    tables.write("noise.csv", frame.assign(y=np.random.default_rng(5).normal(100, 1, 500)))
    assert "guessing" in tables.text(f"train noise.csv --time opened {SMALL}")


def test_time_estimates_the_error_on_later_rows(tables):
    tables.write("past.csv", visitors()[:400])
    tables.write("future.csv", visitors()[400:480])
    shuffled = tables.json(f"train past.csv {SMALL}")["validation_error"]
    assert "--time opened" in tables.text("model show m")
    assert "(out-of-time RMSE)" in tables.text(f"train past.csv --time opened {SMALL}")
    estimate = tables.json("model show m")["validation_error"]
    actual = tables.json("predict m future.csv --labelled")["rmse"]
    assert shuffled < actual / 2 < estimate < actual * 2


def machines(change):
    """Three machines over 310 days, with noise of 1 and a change on day 250."""
    random = np.random.default_rng(6)
    day, unit = np.divmod(np.arange(930), 3)
    load, late = random.uniform(-1, 1, 930), day >= 250
    if change == "category":
        unit = np.where(late & (unit == 0), 3, unit)
    y = 5 * unit + 6 * load + random.normal(size=930)
    y -= late * {"level": 12 * (unit == 2), "slope": 12 * load}.get(change, 0)
    return pd.DataFrame({"day": day, "unit": [f"u{n}" for n in unit], "load": load, "y": y})


@pytest.mark.parametrize("change", ["none", "level", "slope", "category"])
def test_time_learns_a_change_in_the_latest_rows(tables, change):
    frame = machines(change)
    tables.write("past.csv", frame[:900])
    estimate = tables.json(f"train past.csv --time day {FAST}")["validation_error"]
    assert (estimate < 2) == (change == "none")
    errors = tables.predict(frame[900:]).y - frame.y[900:].to_numpy()
    assert np.sqrt(np.mean(errors**2)) < 2


def test_a_change_does_not_flatten_probabilities(tables):
    frame = machines("slope")
    frame["y"] = np.where((frame.load > 0) == (frame.day < 250), "on", "off")
    tables.write("past.csv", frame[:900])
    assert "relation changed" in tables.text(f"train past.csv --time day {FAST}")
    predicted = tables.predict(frame[900:])["probability of on"]
    assert np.median(np.abs(predicted - (frame.y[900:] == "on").to_numpy())) < 0.03


def test_rounds_report_that_they_omit_the_latest_rows(tables):
    tables.write("past.csv", visitors())
    assert "--strategy ensemble" in tables.text("train past.csv --time opened --rounds 1")


@pytest.mark.parametrize(("soils", "seeds"), [(1, 500), (9, 500), (9, 30)])
def test_weights_act_as_counts(tables, soils, seeds):
    random = np.random.default_rng(7)
    soil, plant = np.divmod(np.arange(soils * 10), 10)
    chance = 1 / (1 + np.exp(2 * np.sin(3 * soil) + 2 * np.cos(2 * plant)))
    cells = pd.DataFrame({"soil": [f"s{n}" for n in soil], "plant": [f"p{n}" for n in plant]})
    grown = random.binomial(seeds, chance)
    counts = pd.concat([cells.assign(n=grown, y="yes"), cells.assign(n=seeds - grown, y="no")])
    tables.write("counts.csv", counts)
    assert "warning" not in tables.text(f"train counts.csv --sample-weight n {FAST}")
    assert np.abs(tables.predict(cells)["probability of yes"] - chance).mean() < 0.05
    lowest = np.minimum(chance, 1 - chance).mean()
    assert tables.json("model show m")["validation_error"] == pytest.approx(lowest, abs=0.03)


@pytest.mark.parametrize("options", ["", "--validation noisy.csv", "--rounds 60 --hidden 16"])
def test_metrics_and_intervals_are_weighted(tables, options):
    frame = points().assign(w=[1, 1e-4] * 200)
    frame["y"] = frame.a + np.random.default_rng(8).normal(size=400) * np.tile([0.2, 4], 200)
    tables.write("noisy.csv", frame)
    report = tables.json(f"train noisy.csv --sample-weight w {FAST} {options}")
    assert report["validation_error"] == pytest.approx(report["metrics"]["rmse"])
    assert report["validation_error"] < 1
    assert np.ptp(tables.predict(frame[:1], "--interval 0.9").to_numpy()) < 3


def test_counts_with_one_row_per_input_are_learned(tables):
    random = np.random.default_rng(11)
    frame = pd.DataFrame([(a, b) for a in "pqrs" for b in "uvwxyz"], columns=["soil", "plant"])
    frame["n"] = random.integers(100, 900, 24)
    frame["y"] = random.permutation(list("ab" * 11 + "cc"))
    tables.write("counts.csv", frame)
    assert "warning" not in tables.text(f"train counts.csv --sample-weight n {FAST}")
    assert tables.json("predict m counts.csv --labelled")["metrics"]["log_loss"] < 0.05
    assert "fewer than 5 rows" in tables.warnings(frame, "--ignore n")


@pytest.mark.parametrize("rows", [40, 300])
@pytest.mark.parametrize("is_discrete", [False, True])
def test_survey_weights_are_not_counts(tables, rows, is_discrete):
    random = np.random.default_rng(12)
    frame = pd.DataFrame(random.normal(size=(rows, 12))).add_prefix("x")
    frame = frame.round() if is_discrete else frame
    tables.write("survey.csv", frame.assign(w=random.integers(500, 900, rows), y=frame.index % 2))
    assert tables.json(f"train survey.csv --sample-weight w {FAST}")["validation_error"] > 0.15


def contradicted_points():
    """A quarter of the rows, with a hundredth of the weight, have the wrong label."""
    frame = points().assign(w=[33, 33, 33, 1] * 100)
    return frame.assign(y=np.where((frame.a > frame.b) == (frame.w > 1), "on", "off"))


def test_labelled_predictions_are_weighted(tables):
    frame = contradicted_points()
    frame.loc[:9, "w"] = 0
    tables.write("weighted.csv", frame)
    tables.write("expanded.csv", frame.loc[frame.index.repeat(frame.w)].drop(columns="w"))
    tables.write("negative.csv", frame.assign(w=-1))
    tables.text(f"train weighted.csv --sample-weight w {SMALL}")
    weighted = tables.json("predict m weighted.csv --labelled")
    expanded = tables.json("predict m expanded.csv --labelled")
    for name in ("accuracy", "balanced_accuracy", "f1", "auc", "log_loss"):
        assert weighted["metrics"][name] == pytest.approx(expanded["metrics"][name])
    assert [warning["code"] for warning in expanded["warnings"]] == ["unweighted_validation"]
    assert "390 rows, weighted by column 'w'" in tables.text("predict m weighted.csv --labelled")
    assert "'-1' in row 1" in tables.text("predict m negative.csv --labelled", code=2)
    tables.text("predict m negative.csv")


def test_promotion_weights_both_versions(tables):
    name, options = "versions", "--validation held.csv"
    frame = contradicted_points()
    tables.write(f"{name}.csv", frame[:300])
    tables.write("held.csv", frame[300:])
    train = f"train {name}.csv --validation held.csv {SMALL}"
    tables.json(f"{train} --ignore w", local=False)
    loss = tables.json(f"{train} --sample-weight w", local=False)["metrics"]["log_loss"]
    at = f"--coordinator {tables.addresses}"
    done = tables.run("gradmill", *shlex.split(f"model promote {name}@2 {options} {at}"))
    newer, older = map(float, re.findall(rf"([\d.]+) for {name}@", done.stdout + done.stderr)[:2])
    assert newer == pytest.approx(loss, rel=1e-3)
    assert older < 0.6
    assert "ignoring sample weights" in tables.text(f"model show {name}@2 {at}")


def test_class_weights_do_not_weight_metrics(tables):
    tables.write("rare.csv", points().assign(w=[2, 1, 1, 1] * 100, y=list("abbb") * 100))
    command = f"train rare.csv --class-weight a=1000 {SMALL}"
    assert tables.json(f"{command} --ignore w")["validation_error"] == 0.75
    assert tables.json(f"{command} --sample-weight w")["validation_error"] == pytest.approx(0.6)


def test_rejects_invalid_validation_weights(tables):
    frame = visitors().assign(w=1)
    tables.write("past.csv", frame)
    tables.write("future.csv", frame.assign(w=-1))
    command = "train past.csv --sample-weight w --validation future.csv"
    assert "validation data has '-1' in row 1" in tables.text(command, code=2)


@pytest.mark.parametrize("options", [FAST, "--hidden 64 --rounds 50"])
def test_rows_that_do_not_repeat_get_their_own_score(tables, options):
    noise = pd.DataFrame(np.random.default_rng(9).normal(size=(550, 20))).add_prefix("x")
    rows = noise.assign(y=noise.index % 2)
    tables.write("copies.csv", pd.concat([rows] + [rows[:50]] * 19))
    metrics = tables.json(f"train copies.csv {options}")["metrics"]
    assert metrics["accuracy"] > 0.75
    assert metrics["unrepeated_accuracy"] < 0.65
    text = tables.text(f"train copies.csv {options}")
    assert "% of the rows have the same features as another row" in text
    assert f"on {metrics['unrepeated_rows']:.0f} rows that do not repeat: accuracy" in text


@pytest.mark.parametrize("values", [20, 120])
def test_the_features_decide_whether_integers_are_classes(tables, values):
    random = np.random.default_rng(10)
    frame = pd.DataFrame(random.normal(size=(1200, 3)), columns=list("abc"))
    rank = (frame.a + frame.b**2 + random.normal(0, 0.5, 1200)).rank().astype(int) - 1
    quantity = rank * values // 1200
    tables.write("quantity.csv", frame.assign(y=quantity))
    tables.write("codes.csv", frame.assign(y=random.permutation(values)[quantity]))
    assert "treated as a quantity" in tables.text("describe quantity.csv")
    assert "treated as classes" in tables.text("describe codes.csv")
    assert "rmse" in tables.json("train quantity.csv --epochs 1")["metrics"]
    assert "f1" in tables.json("train quantity.csv --epochs 1 --task classification")["metrics"]


@pytest.mark.parametrize(("make", "split"), [(recordings, "group ring"), (visitors, "time opened")])
def test_splits_do_not_depend_on_row_order_or_cluster(tables, make, split):
    tables.write("sorted.csv", make())
    tables.write("reversed.csv", make()[::-1])
    local = tables.json(f"train sorted.csv --{split} {SMALL}")
    remote = tables.json(f"train reversed.csv --{split} {SMALL}", local=False)
    assert local["parameters_sha256"] == remote["parameters_sha256"]
    assert local["metrics"] == remote["metrics"]
    assert tables.json(f"model show {remote['registered']}", local=False)["split"] == split


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--group nest", "no column 'nest'"),
        ("--group sex", "is the label"),
        ("--group site", "at least two groups"),
        ("--time site", "earlier and later rows"),
        ("--time ring", "dates or numbers"),
        ("--time pitch0", "invalid in row 8"),
        ("--group ring --time pitch1", "omit it or --time"),
        ("--label sex,ring", "two values in each label column"),
    ],
)
def test_rejects_unusable_columns(tables, options, message):
    frame = recordings()
    frame.insert(0, "site", 1)
    frame.loc[7, "pitch0"] = np.nan
    tables.write("birds.csv", frame)
    assert message in tables.text(f"train birds.csv {options}", code=2)


def test_leaky_version_keeps_its_warning_and_yields_to_an_honest_one(tables):
    frame = points()
    sued = frame.a + np.random.default_rng(4).normal(0, 0.5, len(frame)) > frame.b
    tables.write("loans.csv", frame.assign(sued=sued, y=sued))
    assert tables.json(f"train loans.csv {SMALL}", local=False)["champion"]
    assert "--ignore sued" in tables.text("model show m")
    assert "--ignore sued" in text_of(tables.json("model show loans@1", local=False)["warnings"][0])
    tables.json(f"train loans.csv --ignore sued {SMALL}", local=False)
    assert tables.json("model promote loans@2", local=False)["to"] == 2


@pytest.mark.parametrize(("no", "yes"), [("no", "yes"), ("0", "1")])
def test_multi_label_predicts_a_class_and_a_probability_per_label(tables, no, yes):
    frame = points()
    frame["wet"] = np.where(frame.a > frame.b, yes, no)
    frame["cold"] = np.where(frame.a + frame.b > 0.5, yes, no)
    tables.write("days.csv", frame)
    version = tables.json(f"train days.csv --label wet,cold {SMALL}", local=False)["registered"]
    tables.text("predict m days.csv --output out.csv")
    output = pd.read_csv(tables.directory / "out.csv", dtype=str)
    for name in ("wet", "cold"):
        probability = output[f"probability of {name}={yes}"].astype(float)
        assert probability.between(0, 1).all()
        assert ((probability > 0.5) == (output[name] == yes)).all()
        assert (output[name] == frame[name]).mean() > 0.9
    labels = output[["wet", "cold"]]
    local = tables.json("predict m days.csv --labelled")
    assert [row["labels"] for row in local["predictions"]] == labels.to_numpy().tolist()
    wrong = (labels != frame[["wet", "cold"]]).to_numpy()
    assert local["metrics"]["hamming_loss"] == pytest.approx(wrong.mean())
    assert tables.text("predict m --row 1,-2").splitlines()[1].split()[::2] == [yes, no]
    tables.json(f"job submit predict --model {version} --data days.csv", local=False)
    assert tables.json("job output latest", local=False)["predictions"] == local["predictions"]


def test_counts_are_proposed_for_regression_and_never_predicted_negative(tables):
    frame = points()
    assert not tables.warnings(frame.assign(y=frame.index % 10))
    frame["y"] = np.random.default_rng(5).poisson(np.exp(0.7 * frame.a)).clip(max=9)
    assert "--task regression" in tables.warnings(frame)
    assert "--task regression" not in tables.warnings(frame, "--task classification")
    tables.write("faults.csv", frame)
    assert tables.json(f"train faults.csv --task regression {SMALL}")["metrics"]["r2"] > 0.2
    assert 0 <= tables.json("predict m --row=-50,0")["predictions"][0]["value"] < 0.5


def test_onnx_output_with_text_is_refused_before_training(tables):
    frame = points().assign(note=[f"entry number {n}" for n in range(400)], y=np.arange(400) % 2)
    tables.write("notes.csv", frame)
    message = tables.text("train notes.csv --output m.onnx", code=2)
    assert "'note'" in message
    assert "fit 1" not in message
