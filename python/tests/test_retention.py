"""What a user has named, registered or not yet fetched outlives `gc` and restarts."""

import gradmill
from test_formats import SMALL, Files

PREDICT = "job submit predict --model m@1 --keep id"


def test_only_an_explicit_command_erases_wanted_jobs():
    with Files() as place:
        coordinator = place.add_coordinator("--state-dir", "state")
        place.add_node(task_delay=None)

        def ask(command):
            return place.json(command, at=place.addresses)

        rows = "".join(f"r{n},{n % 10},{'ab'[n % 10 > 4]}\n" for n in range(40))
        (place / "t.csv").write_text("id,x,y\n" + rows)
        for job in "champion", "second":
            ask(f"train t.csv {SMALL} --model m --id {job}")
        ask("file put t.csv t.csv")
        # These names look like the ones that the coordinator chooses.
        runs = {
            "job-named": "--name predict-m-7",
            "job-later": "",
            "tagged": "--tags audit",
            "noted": "--note approved",
            "job-plain": "",
        }
        for job, options in runs.items():
            ask(f"{PREDICT} --data store:t.csv --id {job} {options} --output out.csv")
        ask("job set job-later --name predict-m-99")
        ask(f"{PREDICT} --data store:t.csv --id unfetched")
        coordinator.kill()
        coordinator.start()

        assert ask("gc --keep-jobs 0")["jobs"] == ["job-plain"]
        ask("file rm t.csv")
        for command in "gc --dry-run", "gc", "gc --keep-for 0s":
            collected = ask(command)
            assert collected["jobs"] == [] and "unfetched;" in collected["problem"]
        ask("job output unfetched --output late.csv")
        assert (place / "late.csv").read_text() == (place / "out.csv").read_text()
        assert ask("gc")["jobs"] == ["unfetched"]

        ask("model delete m@2")
        gradmill.Client(place.addresses).annotate_job("noted", note="")
        assert ask("gc --keep-jobs 0 --discard-unfetched 0s")["jobs"] == ["second", "noted"]
        kept = {job["job_id"] for job in ask("job list")}
        assert kept == {"champion", "job-named", "job-later", "tagged"}
