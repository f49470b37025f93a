"""The Open Inference Protocol, checked with NVIDIA Triton's own HTTP client."""

import itertools

import numpy as np
import tritonclient.http as triton
from cluster import Case
from tritonclient.utils import InferenceServerException, triton_to_np_dtype

ROWS = [{"weight": 60, "colour": "green", "price": 1.5}, {"weight": 240, "colour": "red", "price": 5.25}]


class TritonClient(Case):
    def setUp(self):
        super().setUp()
        self.start()
        self.train(ignore=["picked"])
        self.triton = self.enterContext(triton.InferenceServerClient(f"127.0.0.1:{self.port}"))

    def inputs(self, binary):
        """ROWS as the tensors that the model's metadata asks for."""
        for spec in self.triton.get_model_metadata("fruit")["inputs"]:
            values = np.array([row[spec["name"]] for row in ROWS], dtype=triton_to_np_dtype(spec["datatype"]))
            values = values.reshape(spec["shape"])
            tensor = triton.InferInput(spec["name"], values.shape, spec["datatype"])
            yield tensor.set_data_from_numpy(values, binary_data=binary)

    def test_readiness_and_metadata(self):
        self.assertTrue(self.triton.is_server_live())
        self.assertTrue(self.triton.is_server_ready())
        self.assertTrue(self.triton.is_model_ready("fruit", "1"))
        self.assertFalse(self.triton.is_model_ready("absent"))
        self.assertEqual(self.triton.get_server_metadata()["name"], "gradmill")
        metadata = self.triton.get_model_metadata("fruit")
        self.assertEqual([(spec["name"], spec["datatype"]) for spec in metadata["inputs"]],
                         [("weight", "FP32"), ("colour", "BYTES"), ("price", "FP32")])
        with self.assertRaisesRegex(InferenceServerException, "absent"):
            self.triton.get_model_metadata("absent")

    def test_json_and_binary_inference_match_the_rest_api(self):
        expected = self.ok("POST predictions", {"model": "fruit", "rows": ROWS})["predictions"]
        for binary_input, binary_output in itertools.product((False, True), repeat=2):
            with self.subTest(binary_input=binary_input, binary_output=binary_output):
                outputs = [triton.InferRequestedOutput(name, binary_output) for name in ("label", "probabilities")]
                result = self.triton.infer("fruit", list(self.inputs(binary_input)), outputs=outputs)
                labels = [label.decode() if binary_output else label for label in result.as_numpy("label")]
                self.assertEqual(labels, [row["label"] for row in expected])
                np.testing.assert_array_equal(result.as_numpy("probabilities"),
                                              np.float32([list(row["probabilities"].values()) for row in expected]))
