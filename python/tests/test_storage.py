"""Retraining costs only a head, and `gc` removes every copy of deleted data."""

import contextlib
import sqlite3

from safetensors.numpy import load_file

from test_pretrained_cli import Workspace

MARKER = b"a private photograph"


def test_the_store_keeps_only_what_is_needed():
    with Workspace() as cluster:
        root = cluster.directory
        cluster.serve()
        cluster.start_node()
        private, *others = sorted(root.glob("photos/*/*"))
        private.write_bytes(private.read_bytes() + MARKER)
        cluster.text("file put --recursive photos photos")

        def train(seed):
            options = f"--members 2 --hidden 4 --epochs 2 --seed {seed} --output {seed}.safetensors"
            cluster.json(f"train store:photos/ --backbone image.safetensors --model m {options}")
            space = cluster.json("coordinator show")["space"]
            return space["backbones"] + space["models"] + space["jobs"]

        def backup(name):
            state = next(root.rglob("gradmill.db")).parent
            cluster.text(f"backup {name} --state-dir {state}")
            return (root / name).read_bytes()

        def head_bytes(seed):
            file = root / f"{seed}.safetensors"
            return file.stat().st_size - load_file(file)["backbone.graph"].size

        _, before, after = map(train, (1, 2, 3))
        assert after - before == head_bytes(3)
        cluster.text("model promote m@1 --force")

        for _ in range(2):
            cluster.text("file put data/train_1.txt nightly")
        planned = cluster.json("gc --keep-versions 1 --dry-run")["versions"]
        done = cluster.json("gc --keep-versions 1")
        assert sorted(done["versions"]) == sorted(planned) == ["m@2", "store:nightly@1"]
        assert done["bytes"] >= head_bytes(2)

        cluster.text("job submit predict --model m@3 --data store:photos/ --id copy --no-wait")
        cluster.text("job follow copy")
        name = private.relative_to(root)
        cluster.text(f"file put {others[0]} {name}")
        spared = cluster.json("gc --keep-versions 1")
        assert spared["jobs"] == spared["versions"] == [], "the predictions are unfetched"
        cluster.text(f"file rm {name}@1")
        assert MARKER in backup("before")
        assert cluster.json("gc")["jobs"] == []
        assert cluster.json("gc --discard-unfetched 0s")["jobs"] == ["copy"]
        assert MARKER not in backup("after")
        cluster.text("file get --recursive photos fetched")
        fetched = sorted(root.glob("fetched/*/*"))[1:]
        assert [file.read_bytes() for file in fetched] == [file.read_bytes() for file in others]
        cluster.text("model export m@3 --output exported.safetensors")
        assert (root / "exported.safetensors").read_bytes() == (root / "3.safetensors").read_bytes()

        (root / "confidential.png").write_bytes(others[0].read_bytes())
        options = "--data confidential.png --id saved --output store:scores.csv"
        cluster.text(f"job submit predict --model m@3 {options}")
        assert cluster.json("gc")["jobs"] == []
        cluster.text("file rm scores.csv")
        assert b"confidential" in backup("with-output")
        assert cluster.json("gc")["jobs"] == ["saved"]
        assert b"confidential" not in backup("without-output")

        cluster.text("model import image.safetensors --model base")
        cluster.coordinators[0].stop()
        with contextlib.closing(sqlite3.connect(next(root.rglob("gradmill.db")))) as database:
            database.executescript("DELETE FROM blobs")
        cluster.coordinators[0].start()
        cluster.wait_for_nodes()
        command = f"train photos --backbone base --coordinator {cluster.addresses}"
        assert "base@1 is missing or corrupt" in cluster.run("gradmill", *command.split()).stderr
