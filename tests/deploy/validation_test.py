"""Static checks of the files that need Docker or GitHub to run."""

import json
import os

import pytest
from servers.process import ROOT, run

VALIDATORS = ROOT / "build/validators/bin"


def test_workflows_pass_actionlint():
    run([VALIDATORS / "actionlint", *ROOT.glob(".github/workflows/*.yml")], cwd=ROOT)


@pytest.mark.parametrize(("service", "program"), [("coordinator", "coordinator"), ("node", "compute_node")])
def test_compose_file_is_valid_and_sets_existing_options(programs, service, program):
    model = run([VALIDATORS / "docker-compose", "config", "--format=json"], cwd=ROOT / "deploy/compose",
                env=os.environ | {"POSTGRES_PASSWORD": "password", "S3_SECRET": "secret"})
    options = {"--" + variable.removeprefix(f"GRADMILL_{service.upper()}_").lower().replace("_", "-")
               for variable in json.loads(model)["services"][service]["environment"] if "GRADMILL" in variable}
    assert options and options <= set(run([programs / program, "--help"]).split())
