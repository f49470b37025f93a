"""Images and texts over HTTP, with tiny networks in real worker processes."""

import base64
import concurrent.futures
import os

import numpy as np
import tritonclient.http as triton
from cluster import BIN, Case, eventually

COLOURS = ["red", "green", "blue"]
PNG = {"Content-Type": "image/png"}


def encoded(image):
    return base64.b64encode(image).decode()


def labels(response):
    return [prediction.get("label") for prediction in response["predictions"]]


def tensor(name, data, datatype="BYTES"):
    return {"name": name, "datatype": datatype, "shape": [len(data)], "data": data}


class Pretrained(Case):
    def setUp(self):
        super().setUp()
        self.enable_pretrained()
        self.images = [(self.folder / f"images/{colour}/0.png").read_bytes() for colour in COLOURS]

    def register(self, *names):
        for name in names:
            file = (self.folder / f"{name}.safetensors").read_bytes()
            self.ok(f"POST models?model={name}", file, {"Content-Type": "application/octet-stream"})
            self.assertEqual(self.ok(f"GET models/{name}/file"), file)

    def predict(self, model, rows):
        return self.ok("POST predictions", {"model": model, "rows": rows})

    def run_job(self, **fields):
        return self.finish(self.ok("POST jobs:predict", fields)["job_id"])

    def train_head(self, backbone, **training):
        request = {"backbone": backbone, "preset": "fast", "epochs": 60, **training}
        return self.finish(self.ok("POST jobs", request)["job_id"])

    def test_online_predictions(self):
        self.start()
        self.register("image", "text", "text-backbone")
        rows = [{"image": encoded(image)} for image in [*self.images, b"corrupt"]] * 5
        response = self.predict("image", rows)
        self.assertEqual(labels(response), [*COLOURS, None] * 5)
        self.assertEqual(list(response["predictions"][3]), ["error"])
        self.assertEqual(labels(self.predict("text", [{"text": "we love you"}, ["awful"]])), ["POSITIVE", "NEGATIVE"])
        mixed = self.predict("text", [{"text": "we love you"}, {"txt": "awful"}, {"text": 7}])
        self.assertEqual(labels(mixed), ["POSITIVE", None, None])
        self.refused(400, "base64", "POST predictions", {"model": "image", "rows": [{"image": "photo.jpg"}]})
        self.refused(400, "no column 'text'", "POST predictions", {"model": "text", "rows": rows})
        self.refused(415, "does not take images", "POST predictions?model=text", self.images[0], PNG)
        self.refused(400, "pretrained", "GET models/text/file?format=onnx")

        # Merged requests must fit in one call to the node, whatever their sizes.
        padded = [image + bytes(size) for size in (0, 5 << 20, 0, 5 << 20) for image in self.images]
        with concurrent.futures.ThreadPoolExecutor(len(padded)) as pool:
            responses = pool.map(lambda image: self.ok("POST predictions?model=image", image, PNG), padded)
            self.assertEqual([labels(response)[0] for response in responses], COLOURS * 4)

        photo = self.images[2].ljust(50 << 20, b"\0")
        self.assertEqual(labels(self.ok("POST predictions?model=image", photo, PNG)), ["blue"])
        (warning,) = self.predict("text", [["good " * 100]])["warnings"]
        self.assertEqual(warning["code"], "texts_truncated")

        client = self.enterContext(triton.InferenceServerClient(f"127.0.0.1:{self.port}"))

        def infer(model, items):
            (spec,) = client.get_model_metadata(model)["inputs"]
            given = triton.InferInput(spec["name"], [len(items)], spec["datatype"])
            return client.infer(model, [given.set_data_from_numpy(np.array(items, object))])

        self.assertEqual(list(infer("image", self.images).as_numpy("label")), [b"red", b"green", b"blue"])
        embedding = self.predict("text-backbone", [["a film"]])["predictions"][0]["embedding"]
        np.testing.assert_array_equal(infer("text-backbone", ["a film"]).as_numpy("embedding"), np.float32([embedding]))
        request = {"inputs": [tensor("image", [encoded(self.images[1]), ""])]}
        self.refused(400, "row 2", "POST /v2/models/image/infer", request)
        request["outputs"] = [{"name": "label"}, {"name": "error"}]
        self.assertEqual(self.ok("POST /v2/models/image/infer", request)["outputs"][0]["data"], ["green", ""])

    def test_machines_without_the_extra(self):
        capable = self.launch([BIN / "compute_node", "0", "0", "--slots", "1"])
        os.environ["GRADMILL_PYTHON"] = "/bin/false"
        self.start()
        self.assertIn("the coordinator lacks", self.ok("GET preparations:check")["error_message"])
        self.register("image")
        self.assertIn("no node can run", self.ok("GET preparations:check")["error_message"])
        self.refused(500, "scripts/install", "POST predictions?model=image", self.images[0], PNG)
        self.refused(503, "scripts/install", "GET /v2/models/image/ready")
        failed = self.prepared(self.ok("POST preparations:import", {"source": "hf:tiny/text"}), "failed")
        self.assertIn("scripts/install", failed["message"])
        self.client("node", "join", capable.address)
        eventually(lambda: self.ask("GET /v2/models/image/ready").status == 200)
        check = self.ok("GET preparations:check")
        self.assertEqual(check["error_message"], "")
        self.assertRegex(check["finetune_message"], "no node.*--extras finetune")
        self.assertRegex(check["import_message"], "the coordinator.*--extras finetune")
        self.assertEqual(labels(self.ok("POST predictions?model=image", self.images[0], PNG)), ["red"])

        self.ok("PUT files/p%2Fa.png", self.images[0])
        self.ok("PUT files/p%2Fb.png", b"<svg onload='alert(1)'/>")
        self.run_job(job_id="p", model="image", data_id="store:p/")
        self.assertEqual(self.ok("GET jobs/p/items/0/image"), self.images[0])
        self.refused(404, "no image", "GET jobs/p/items/1/image")

    def test_a_request_to_fine_tune_reads_the_stored_backbone(self):
        # The node only has to report the extra, because the request is refused. The suite integrations trains.
        for package in "onnxscript", "timm", "torch", "torchvision":
            (self.folder / f"extra/{package}-1.dist-info").mkdir(parents=True)
            (self.folder / f"extra/{package}-1.dist-info/METADATA").write_text(f"Name: {package}\nVersion: 1\n")
            (self.folder / f"extra/{package}.py").touch()
        os.environ["PYTHONPATH"] += f":{self.folder}/extra"
        self.start()
        self.register("image")
        self.client("file", "put", "--recursive", "images", "colours")
        self.refused(400, "cannot be fine-tuned", "POST jobs", {"data_id": "store:colours/", "backbone": "image", "fine_tune": True})

    def test_training_and_jobs_on_images(self):
        self.start()
        self.client("file", "put", "--recursive", "images", "colours")
        self.assertEqual(self.ok("GET data")["data"], [])
        self.refused(400, "hf:OWNER/NAME", "POST preparations:import", {"source": str(self.folder / "image-source")})
        self.refused(404, "image.safetensors", "POST jobs", {"backbone": "image.safetensors", "data_id": "store:colours/"})
        first, retry = [self.train_head("hf:tiny/image-backbone", data_id="store:colours/", call_id="once") for _ in range(2)]
        self.assertEqual((first["items_done"], first["job_id"]), (30, retry["job_id"]))
        self.assertEqual(len(self.ok("GET jobs")["jobs"]), 1)
        self.assertIn("30 computed", self.ok(f"GET jobs/{first['job_id']}/schema")["notes"][0]["message"])
        self.assertIn({"name": "epochs", "value": "60"}, self.ok("GET models/colours")["hyperparameters"])
        self.ok("POST predictions?model=colours", self.images[0], PNG)
        red = self.ok("GET models/colours/statistics")["inputs"]["classes"][-1]
        self.assertEqual(red["predicted"], {"count": 1, "share": 1, "training_share": 1 / 3})

        self.ok("PUT files/colours%2Fgreen%2F0.png", self.images[0])
        self.ok("PUT files/colours%2Fred%2F0.png", b"corrupt")
        job = self.run_job(job_id="j", model="colours", data_id="store:colours/", labelled=True, limit=25, batch_size=4)
        self.assertEqual([job["prediction"][key] for key in ("rows", "misclassified", "batch_size")], [25, 1, 4])
        page = self.ok("GET jobs/j/items?misclassified=true&limit=1")
        self.assertEqual([(item["row"], item["name"], item["label"], item["actual"]) for item in page["items"]],
                         [(10, "colours/green/0.png", "red", "green")])
        page = self.ok(f"GET jobs/j/items?misclassified=true&first_row={page['next_row']}")
        self.assertEqual(([(item["row"], bool(item["error"])) for item in page["items"]], page["next_row"]), ([(20, True)], None))
        self.assertEqual(self.ask("GET jobs/j/items/10/image").headers["Content-Type"], "image/jpeg")
        self.refused(404, "25 rows", "GET jobs/j/items/25/image")

    def test_only_an_operator_imports_a_short_name_and_never_by_predicting(self):
        (self.folder / "cache/models/timm%2Fresnet18.a1_in1k.safetensors").hardlink_to(self.folder / "image.safetensors")
        self.start()
        self.client("file", "put", "--recursive", "images", "colours")
        self.headers = self.add_user("admin")
        viewer, data = self.add_user("viewer"), {"data_id": "store:colours/"}
        self.refused(403, "operator", "POST jobs", {"backbone": "resnet18", **data}, viewer)
        self.refused(403, "operator", "POST preparations:import", {"source": "resnet18"}, viewer)
        self.refused(404, "resnet18", "POST predictions?model=resnet18", self.images[0], PNG)
        self.refused(404, "resnet18", "POST /v2/models/resnet18/infer", {"inputs": [tensor("image", [""])]})
        self.refused(404, "resnet18", "POST jobs:predict", {"model": "resnet18", **data})
        self.assertEqual(self.ok("GET models")["models"], [])

        # A model with a head does not hide the short name, even if it was uploaded.
        self.train_head("hf:tiny/image-backbone", **data)
        self.ok("POST models?model=resnet18", self.ok("GET models/colours/file"), {"Content-Type": "application/octet-stream"})
        self.train_head("resnet18", **data)
        self.ok("GET models/resnet18.a1_in1k")
        imported = self.prepared(self.ok("POST preparations:import", {"source": "resnet18"}))
        self.assertEqual(imported["model"], "resnet18.a1_in1k@1")

        self.ok("POST models?model=mobilenet", self.ok("GET models/resnet18.a1_in1k/file"), {"Content-Type": "application/octet-stream"})
        found = self.ok("POST preparations:import", {"source": "mobilenet", "if_missing": True})
        self.assertEqual((found["state"], found["model"]), ("succeeded", "mobilenet@1"))

    def test_training_and_jobs_on_texts(self):
        self.start()
        self.register("text")
        self.ok("PUT files/lines.txt", b"good, great\r\nawful\nbad\n")
        self.run_job(job_id="lines", model="text", data_id="store:lines.txt", limit=2)
        output = self.ok("GET jobs/lines/predictions")
        self.assertEqual((output["names"], labels(output)), (["good, great", "awful"], ["POSITIVE", "NEGATIVE"]))

        rows = [(n % 7, f"we {'love' if n % 2 else 'hate'} the film number {n}", "fan" if n % 2 else "critic") for n in range(80)]
        table = ("age,review,author\n" + "".join("%d,%s,%s\n" % row for row in rows)).encode()
        ages, reviews, authors = map(list, zip(*rows))
        data = self.upload(table, "reviews.csv")
        for model, ignored in ("mixed", []), ("plain", ["age"]):
            self.train_head("text", data_id=data, model=model, ignore=ignored)
            expected = self.ok(f"POST predictions?model={model}", table, {"Content-Type": "text/csv"})["predictions"]
            self.assertEqual([prediction["label"] for prediction in expected], authors)
            self.assertEqual(self.predict(model, [{"review": row[1], "age": row[0]} for row in rows])["predictions"], expected)
            self.assertEqual(self.predict(model, [row[len(ignored):2] for row in rows])["predictions"], expected)
            inputs = [tensor("review", reviews), tensor("features", ages, "FP32")]
            self.assertEqual(self.ok(f"POST /v2/models/{model}/infer", {"inputs": inputs})["outputs"][0]["data"], authors)
            monitored = self.ok(f"GET models/{model}/statistics")["inputs"]
            self.assertEqual(monitored["classes"][0]["predicted"], {"count": 160, "share": 0.5, "training_share": 0.5})
            self.assertEqual(self.run_job(model=model, data_id=data, labelled=True)["prediction"]["accuracy"], 1)
