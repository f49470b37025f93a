"""Property-based testing of every operation in /openapi.json."""

import os
import unittest.mock

import hypothesis
import schemathesis
from cluster import PASSWORD, ROW, Case, bearer
from hypothesis import strategies
from schemathesis.specs.openapi import checks

SEED = int(os.environ.get("GRADMILL_TEST_SEED", 1))
SETTINGS = hypothesis.settings(max_examples=50, database=None, deadline=None, phases=[hypothesis.Phase.generate],
                               suppress_health_check=list(hypothesis.HealthCheck))
CHECKS = [checks.status_code_conformance, checks.content_type_conformance, checks.response_schema_conformance]
# These run last and in this order, because they remove or occupy what other operations need.
DISRUPTIVE = """setFaults removeNode submitJob deleteJob collectGarbage deleteModel deleteData deleteFiles deleteUser
    revokeToken signOut""".split()

schemathesis.openapi.media_type("image/*", strategies.binary())
schemathesis.openapi.media_type("text/csv", strategies.text('a1.,;"\n é').map(str.encode))


def name_of(operation):
    return operation.definition.raw["operationId"]


def position_of(operation):
    rule = name_of(operation).split(".")[0]
    return DISRUPTIVE.index(rule) if rule in DISRUPTIVE else -1


class Schemathesis(Case):
    def test_no_internal_error_and_no_response_outside_its_schema(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, HF_HUB_OFFLINE="1"))
        hypothesis.configuration.set_hypothesis_home_dir(self.folder)
        self.start()
        self.create_resources()
        schema = schemathesis.openapi.from_dict(self.ok("GET /openapi.json"))
        operations = sorted((result.ok() for result in schema.get_all_operations()), key=position_of)
        self.assertGreater(len(operations), 70)
        for operation in operations:
            self.fuzz(operation, base_url=self.url)

        self.kill(self.coordinator)
        self.start_with_auto_tls()
        (self.folder / "ca.crt").write_text(self.ca)
        for operation in operations:
            if "Join tokens" in operation.tags:
                self.fuzz(operation, base_url=self.url.replace("http", "https"), verify=str(self.folder / "ca.crt"))

    def create_resources(self):
        """Random names alone would only ever get 404."""
        self.headers = bearer(self.ok("POST tokens", {"name": "fuzz"}, self.add_user("admin"))["secret"])
        self.ok("POST users", {"name": "eve", "password": PASSWORD})
        self.train(job_id="classifier")
        self.train(job_id="regressor", model="price", label="price")
        data = self.upload()
        self.finish(self.ok("POST jobs:predict", {"job_id": "rows", "data_id": data, "model": "fruit"})["job_id"])
        self.existing = dict(job_id=["classifier", "regressor", "rows"], model=["fruit", "price"], version=[1],
                             reference=["fruit@1"], data_id=[data], validation_id=[data], name=["fruit.csv", "eve"],
                             node=[self.node.address], rows=[[ROW]], label=["plum"])

    def adapt(self, case, draw):
        """Makes about half of the cases refer to existing resources, and makes all of them safe to send."""
        if draw(strategies.booleans()):
            for fields in (case.path_parameters, case.query, case.body):
                for key in sorted(self.existing.keys() & fields) if isinstance(fields, dict) else ():
                    fields[key] = draw(strategies.sampled_from(self.existing[key]))
        if name_of(case.operation) == "followEvents" and not case.query.get("job_id"):
            case.query["job_id"] = "rows"  # Only the stream of a job ends.
        if name_of(case.operation) == "addNode" and isinstance(case.body, dict) and ":" in str(case.body.get("node")):
            case.body["node"] = self.node.address  # The coordinator must not connect to arbitrary hosts.
        case.headers.pop("Authorization", None)

    def fuzz(self, operation, **transport):
        @hypothesis.seed(SEED)
        @SETTINGS
        @hypothesis.given(operation.as_strategy(), strategies.data())
        def send(case, data):
            self.adapt(case, data.draw)
            response = case.call(headers=self.headers, timeout=120, **transport)
            self.assertNotEqual(response.status_code, 500, response.content)
            case.validate_response(response, checks=CHECKS)

        with self.subTest(name_of(operation)):
            send()
