"""Checks the Helm chart without a cluster."""

import re

import pytest
import yaml

from helm_release import CHART
from servers.kubernetes import PROGRAMS
from servers.process import ROOT, LaunchError, run

HELM = PROGRAMS["kubernetes"] / "helm"
HA = "highAvailability.enabled=true,highAvailability.database=postgresql://me@db:5432/x,highAvailability.blobs=s3://b"


def render(values):
    documents = yaml.safe_load_all(run([HELM, "template", "gradmill", CHART, "--set", values]))
    return {f"{item['kind']}/{item['metadata']['name']}": item for item in documents if item}


@pytest.mark.parametrize("values", ["", f"{HA},autoscaling.enabled=true,prometheusRule.enabled=true"])
def test_lint(values):
    run([HELM, "lint", "--strict", CHART, "--set", values])


def test_the_chart_has_the_version_of_the_project():
    version = re.search(r"project\(gradmill VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    assert yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"] == version


def test_by_default_pods_have_limits_and_no_access_to_kubernetes():
    objects = render("")
    assert not any("Role" in name for name in objects)
    for name in ("StatefulSet/gradmill-coordinator", "Deployment/gradmill-node"):
        pod = objects[name]["spec"]["template"]["spec"]
        assert pod["automountServiceAccountToken"] is False
        assert "memory" in pod["containers"][0]["resources"]["limits"]
    assert not re.search(r"ca\.key|admin-token|secretName", str(objects["Deployment/gradmill-node"]))


def test_an_existing_secret_makes_the_output_reproducible():
    objects = render("credentials.existingSecret=mine")
    assert objects == render("credentials.existingSecret=mine")
    assert "'mine'" in str(objects["Deployment/gradmill-node"])


def test_the_alert_rules_are_optional():
    assert "PrometheusRule/gradmill" not in render("")
    rule = render("prometheusRule.enabled=true,prometheusRule.labels.release=mine")["PrometheusRule/gradmill"]
    assert rule["spec"] == yaml.safe_load((CHART / "files/alerts.yml").read_text())
    assert rule["metadata"]["labels"]["release"] == "mine"


def test_the_guide_waits_for_the_leader_like_the_notes():
    """Release.install() runs the command of the notes."""
    notes = run([HELM, "install", "gradmill", CHART, "--dry-run=client", "--set", HA])
    assert "kubectl" + re.search(r"kubectl .*( wait .*)", notes)[1] in (ROOT / "docs/how-to/containers.md").read_text()


def test_options_override_those_of_the_chart():
    nodes = render("nodes.options.name=pool,nodes.options.enable-fault-injection=true")["Deployment/gradmill-node"]
    arguments = nodes["spec"]["template"]["spec"]["containers"][0]["args"]
    assert "--enable-fault-injection" in arguments
    assert [word for word in arguments if word.startswith("--name")] == ["--name=pool"]


@pytest.mark.parametrize(("values", "message"), [
    ("nodes.replica=3", "'replica' not allowed"),
    ("nodes.slots=0", "/nodes/slots"),
    ("highAvailability.enabled=true", "set highAvailability.database"),
    ("highAvailability.blobs=s3://b", "require highAvailability.enabled"),
    (HA.replace("me@", "me:hunter2@"), "must not contain a password"),
    ("autoscaling.enabled=true,autoscaling.minNodes=9", "must not exceed"),
])
def test_bad_values(values, message):
    with pytest.raises(LaunchError, match=message) as error:
        render(values)
    assert "hunter2" not in str(error.value)
