"""What a reader brings to each page, does between its code blocks, and expects afterwards.

A function gets the user and the page, and need not finish the page: the remaining blocks run after it. A page without a
function runs with no preparation.
"""

import re
from urllib.parse import urlsplit

import onnx
import pandas as pd

import inputs
from page import Page

GUIDES = {}


def guide(name):
    return lambda function: GUIDES.setdefault(name if name.endswith(".md") else f"docs/how-to/{name}.md", function)


def follow(name, user):
    """Follows the page `name`, a path in the repository, to its end."""
    page = Page(name, user)
    if name in GUIDES:
        GUIDES[name](user, page)
    page.follow()


def use_printed_tokens(user, page):
    """Replaces TOKEN with the token of the last command of the same kind that a server or `token create` printed."""
    page.placeholders[r"(gradmill (join|login) \S+ --token) TOKEN"] = (
        lambda match: f"{match[1]} " + user.printed(rf"gradmill {match[2]} \S+ --token (gm1\S+)"))


def start_cluster(user, *names):
    """Starts a coordinator on the default ports, and a node for each name."""
    user.run("rm compute_nodes.txt\ngradmill-coordinator 9000 load-balancing --http 9080\nexport GRADMILL_COORDINATOR=127.0.0.1:9000")
    for name in names:
        user.run(f"gradmill-node 0 0 --name {name} --slots 1 --join 127.0.0.1:9000")
    wait_for_nodes(user, len(names))


def wait_for_nodes(user, count):
    user.run(f"timeout 60 sh -c 'until [ $(gradmill node list | grep -c alive) -ge {count} ]; do sleep 0.2; done'")


def discard_cluster(user):
    """Stops the servers, and forgets their state and any login, for a section that starts with another cluster."""
    user.stop_servers()
    user.run("unset GRADMILL_COORDINATOR\nrm -rf ~/.config/gradmill ~/.local/state/gradmill")


def start_own_servers(user, page):
    """Starts the PostgreSQL and S3 servers that a page expects its reader to have. They end with the sandbox."""
    user.run("""
setsid -f scripts/support/with-servers --postgresql --s3 sh -c 'export -p | grep -E "AWS_|_TEST_" >~/servers; exec sleep infinity'
timeout 120 sh -c 'until [ -s ~/servers ]; do sleep 0.2; done' && . ~/servers
""")
    database = urlsplit(user.output("echo $GRADMILL_TEST_DATABASE"))
    user.run(f"export PGPORT={database.port} PGPASSWORD={database.password}")
    page.placeholders |= {r"(\w+)=\.\.\.": r"\1=$\1", "https://s3.example.com": "$AWS_ENDPOINT_URL", "s3://bucket": "$GRADMILL_TEST_S3"}


def define_frame(user):
    """Defines the tables that the Python examples assume. `X` and `y` are numeric."""
    user.python("""
import pandas as pd
frame = pd.read_csv("data/penguins/penguins.csv")
labels = y = frame.pop("species")
new_rows = frame[:5]
test_frame, test_labels = frame[::3], labels[::3]
X = frame.select_dtypes("number").apply(lambda column: (column - column.mean()) / column.std()).fillna(0).to_numpy()
""")


def readme_tables(user, page):
    """Follows the README's examples on tables, from `gradmill train` to the Python package."""
    inputs.write_customers(user.files, churn="Churn", test="Churn", new=None)
    page.follow(until="AutoClassifier()")
    assert (pd.read_csv(user.files / "predictions.csv").Churn == inputs.customers(seed=2).Churn).mean() > 0.75
    assert "log_loss" in (user.files / "report.html").read_text()
    onnx.checker.check_model(user.files / "churn.onnx")
    define_frame(user)
    page.follow(until="flowers/train")
    user.python("""
import json, urllib.request
assert model.score(frame, labels) > 0.95
request = urllib.request.Request(server.url + "/predict", frame[:1].to_json(orient="records").encode(), {"Content-Type": "application/json"})
assert json.load(urllib.request.urlopen(request))["predictions"][0]["label"] == labels[0]
server.stop()
""")
    user.stop_servers()


@guide("README.md")
def readme(user, page):
    assert "a constant prediction scores" in page.follow(until="compute_node 9001")
    assert "final validation error: 0.364000" in page.follow(until="churn.csv")
    user.stop_servers()
    user.run("PATH=${PATH#*:}")  # The rest of the page uses the installed programs, not the build tree.
    readme_tables(user, page)
    inputs.write_flowers(user.files)
    inputs.tickets().to_csv(user.files / "tickets.csv", index=False)
    assert "dahlia" in page.follow(until="gradmill up")
    use_printed_tokens(user, page)
    inputs.write_customers(user.files, clicks="clicked")
    page.follow()
    user.run("gradmill file get scores.parquet scores.parquet")
    assert len(pd.read_parquet(user.files / "scores.parquet")) == 400


@guide("docs/tutorial.md")
def tutorial(user, page):
    page.follow(until="rm penguins.csv", check=True)
    user.stop_servers()


@guide("cluster")
def cluster(user, page):
    inputs.customers(label=None).assign(price=lambda table: 1.5 * table.tenure + table.index % 7).to_csv(
        user.files / "houses.csv", index=False)
    use_printed_tokens(user, page)
    page.placeholders[r"^gradmill join .*"] = r"\g<0> --name box2"  # On box2, that is the default.
    assert "on the cluster" in page.follow(until="--name ada")
    discard_cluster(user)
    page.follow(until="node leave cy")
    wait_for_nodes(user, 3)  # The coordinator may have started before the nodes.


@guide("cpp")
def cpp(user, page):
    inputs.write_customers(user.files, churn="Churn", new=None)
    page.follow(until="find_package")
    project = "cmake_minimum_required(VERSION 4.4)\nproject(guide CXX)\nadd_executable(my_program main.cc)\n"
    project += page.take("find_package") + "target_link_libraries(my_program PRIVATE gradmill::client)\n"
    # Each example opens a scope within the previous one, whose variables it may use or declare again.
    examples = [page.take(phrase) for phrase in ("add_column", "Model::load", "train_images", "Client cluster")]
    body = "".join("{\n" + example for example in examples) + "}" * len(examples)
    includes = "".join(re.findall(r"#include .*\n", body))
    (user.files / "guide").mkdir()
    (user.files / "guide/CMakeLists.txt").write_text(project)
    (user.files / "guide/main.cc").write_text(f"""#include <iostream>
{includes}
int main() {{
  std::vector<double> areas, prices;
  std::vector<std::string_view> towns;
  for (int row = 0; row < 200; ++row) {{
    areas.push_back(40 + row * 37 % 160);
    towns.push_back(row % 2 ? "Leeds" : "York");
    prices.push_back(areas.back() * (3.5 + row % 2) + row % 7);
  }}
{re.sub(r"#include .*", "", body)}
}}""")
    (user.files / "new.csv").write_text("area,town\n80,Leeds\n")
    inputs.write_flowers(user.files)
    user.run("cmake -S guide -B guide/build -DCMAKE_PREFIX_PATH=~/.local && cmake --build guide/build\ngradmill up --host box1")
    assert "houses@1" in user.run("GRADMILL_PYTHON=$PWD/.venv/bin/python guide/build/my_program")


@guide("evaluate")
def evaluate(user, page):
    inputs.write_customers(user.files, churn="Churn", test="Churn")
    user.run("gradmill train churn.csv --target Churn\ngradmill train churn.csv --target Churn --metric f1 --output tuned.safetensors")
    user.python("""
import gradmill, pandas as pd
old, new = gradmill.load("churn.safetensors"), gradmill.load("tuned.safetensors")
X_test = pd.read_csv("test.csv")
y_test = X_test.pop("Churn")
""")
    assert "VERDICT" in page.follow(until="gradmill explain")
    assert re.search(r"STD DEV\ntenure ", page.follow())


@guide("files")
def files(user, page):
    inputs.write_customers(user.files, sales="churn", new=None)
    user.run("gradmill up\ngradmill file put new.csv data/new.csv")
    page.follow(until="file ls")
    user.run("gradmill file put sales.csv data/sales.csv")
    assert "store:data/sales.csv@2" in page.follow(until="file rm")
    assert (user.files / "history/sales@1.csv").exists()
    page.follow(until="AWS_ACCESS_KEY_ID")
    discard_cluster(user)
    start_own_servers(user, page)
    bucket = user.output("echo $GRADMILL_TEST_S3")
    page.placeholders["s3://lake"] = f"{bucket}/lake"
    for seed, (name, label) in enumerate({"orders": "late", "test": "late", "new": None}.items()):
        inputs.customers(seed=seed, label=label).to_parquet(user.files / f"{name}.parquet")
    user.python(f"""
import os, pyarrow.fs, pyarrow.parquet
s3 = pyarrow.fs.S3FileSystem(endpoint_override=os.environ["AWS_ENDPOINT_URL"])
for name in "orders", "test", "new":
    pyarrow.fs.copy_files(f"{{name}}.parquet", f"{bucket[5:]}/lake/{{name}}/part-0.parquet", destination_filesystem=s3)
""")
    page.follow()
    user.run("gradmill job follow $(gradmill job list --format json | grep -o 'job-[0-9a-f]*' | head -1)")
    user.python(f"""
model.save("{bucket}/lake/model.safetensors")
assert gradmill.load("{bucket}/lake/model.safetensors").parameters_sha256_ == model.parameters_sha256_
for day in "monday", "tuesday":
    assert pyarrow.parquet.read_table(f"{bucket[5:]}/lake/scores/{{day}}", filesystem=s3)["late"].to_pylist() == list(late)
""")


@guide("h2o-autogluon")
def h2o_autogluon(user, page):
    inputs.write_customers(user.files, churn="Churn", test="Churn")
    assert "95% INTERVAL" in page.follow()
    user.python("assert probabilities.shape == (400, 2) and model.score(X_test, y_test) > 0.75")


@guide("high-availability")
def high_availability(user, page):
    inputs.shrink_letters(user.files)
    page.follow(until="--rounds 500")
    user.run(user.printed(r"^(export GRADMILL_COORDINATOR=\S+)"))
    page.follow(until="PGPASSWORD")
    user.stop_servers()
    start_own_servers(user, page)
    user.run("scripts/make-certs certs --host head1,head2,worker1\ncd certs")
    page.follow(until="admin.token")  # Both head1 and head2 are this machine, so there is no standby.
    user.run("timeout 60 sh -c 'until gradmill node list --tls-cert admin.crt --tls-key admin.key --tls-ca ca.crt | grep alive; do sleep 0.2; done'")
    user.stop_servers()
    user.run("""
gradmill-coordinator 9000 load-balancing --host 0.0.0.0 --auto-tls --admin-token-file admin.token \\
  --database postgresql://gradmill@db/gradmill --blobs $GRADMILL_TEST_S3/gradmill
timeout 60 sh -c 'until [ -s admin.token ]; do sleep 0.2; done'
""")
    use_printed_tokens(user, page)
    page.follow(until="fault set")
    wait_for_nodes(user, 1)
    discard_cluster(user)
    user.run("cd ..\ngradmill up")
    first, second = re.findall(r"^[0-9a-f]{64}$", page.follow(), re.MULTILINE)
    assert first == second


@guide("http")
def http(user, page):
    inputs.shrink_letters(user.files)
    inputs.write_customers(user.files, table="Churn", new=None)
    inputs.write_flowers(user.files)
    user.run("""
gradmill up
gradmill train data/letters
gradmill model import resnet50
gradmill model import hf:distilbert/distilbert-base-uncased-finetuned-sst-2-english --model sentiment
""")
    assert "POSITIVE" in page.follow()
    assert len(pd.read_csv(user.files / "predictions.csv")) == 400


@guide("install")
def install(user, page):
    page.follow(until="--extras", check=True)


@guide("jobs")
def jobs(user, page):
    inputs.shrink_letters(user.files)
    start_cluster(user)  # Without a node, the job cannot end before the page resumes it.
    page.follow(until="job resume")
    user.run("gradmill job pause demo")
    page.follow(until="--node")
    for name in "ada", "grace":
        user.run(f"gradmill-node 0 0 --name {name} --slots 1 --join 127.0.0.1:9000")
    wait_for_nodes(user, 2)


@guide("maintain")
def maintain(user, page):
    inputs.write_customers(user.files, churn="Churn")
    user.run("gradmill up --state-dir state\ngradmill train churn.csv --target Churn")
    assert "model versions: 1" in page.follow(until="gradmill restore")
    user.stop_servers()
    page.follow(until="--skip-corrupt")
    assert "champion" in user.run("gradmill model list churn")
    user.run("gradmill file put churn.csv old.csv\ngradmill train churn.csv --target Churn")  # The page deletes both.
    start_own_servers(user, page)


@guide("mlflow")
def mlflow(user, page):
    inputs.write_customers(user.files, churn="Churn", new=None)
    user.run("export MLFLOW_DISABLE_TELEMETRY=true")
    page.follow()
    user.python("""
assert list(predictions) == list(restored.predict(new_rows)) == list(model.predict(new_rows))
recorded = mlflow.get_run(run.info.run_id).data
assert recorded.params["metric"] == "auc" and recorded.metrics["auc"] > 0.8
""")


@guide("models")
def models(user, page):
    inputs.shrink_letters(user.files)
    user.run("gradmill up\ngradmill file put data/letters/validate_letters.txt test.csv")
    assert "ocr@champion: version 1 (was 2)" in page.follow()


@guide("monitor")
def monitor(user, page):
    user.run("""
gradmill up
gradmill train data/penguins/penguins.csv
awk -F, -v OFS=, '$5 + 0 { $5 /= 1000 } 1' data/penguins/penguins.csv >kilograms.csv
gradmill predict penguins@champion kilograms.csv >/dev/null
""")
    assert "check the unit" in page.follow(until="-u ada")
    user.run("gradmill user add ada")
    page.follow(until="scrape_configs")
    user.run('curl -s -H "Authorization: Bearer $(cat token)" 127.0.0.1:9080/metrics | grep build_info')
    configuration = page.take("scrape_configs") + page.take("tls_config") + page.take("rule_files")
    (user.files / "prometheus.yml").write_text(configuration.replace("/usr/share/gradmill", "deploy/helm/gradmill/files"))
    user.run("cp /etc/ssl/certs/ca-certificates.crt cluster-ca.crt\nbuild/prometheus/promtool check config prometheus.yml")


@guide("predict")
def predict(user, page):
    inputs.write_customers(user.files, churn="Churn", test="Churn", new=None)
    inputs.write_flowers(user.files)
    user.run("gradmill train churn.csv --target Churn\ngradmill train flowers/train")
    shops = inputs.customers(label=None).assign(revenue=lambda table: 3.5 * table.tenure + table.index % 17)
    shops.to_csv(user.files / "shops.csv", index=False)
    assert "revenue,lower,upper" in page.follow(until="predict_interval")
    user.python('import gradmill, pandas as pd\nmodel, X_new = gradmill.load("shops.safetensors"), pd.read_csv("new.csv")')
    page.follow(until="job submit predict")
    user.python("assert (lower < upper).all()")
    local = (user.files / "predictions.csv").read_text()
    start_cluster(user, "box1", "box2")
    user.run("gradmill model import churn.safetensors --model churn\ngradmill file put new.csv customers/part-0.csv")
    page.follow(until="store:customers/")
    assert (user.files / "predictions.csv").read_text() == local
    assert re.search(r"^dahlia \{", page.follow(), re.MULTILINE)


@guide("pretrained")
def pretrained(user, page):
    inputs.write_flowers(user.files)
    inputs.tickets().to_csv(user.files / "tickets.csv", index=False)
    reviews = pd.DataFrame({"review": ["What a wonderful garden!", "I want my money back."]})
    reviews.to_csv(user.files / "reviews.csv", index=False)
    reviews.to_csv(user.files / "reviews.txt", index=False, header=False)
    user.run("cp -r flowers/test/dahlia photos")
    (user.home / "own_models.py").write_text("""
import torch, transformers
name = "distilbert/distilbert-base-uncased-finetuned-sst-2-english"
transformers.AutoTokenizer.from_pretrained(name).save_pretrained("fine-tuned")
transformers.AutoModelForSequenceClassification.from_pretrained(name, num_hidden_layers=1).save_pretrained("fine-tuned")
birds = torch.nn.Sequential(torch.nn.Conv2d(3, 4, 3), torch.nn.AdaptiveAvgPool2d(1), torch.nn.Flatten(), torch.nn.Linear(4, 2))
torch.onnx.export(birds.eval(), torch.zeros(2, 3, 32, 32), "birds.onnx", dynamic_shapes=[{0: "batch"}], external_data=False)
open("birds.txt", "w").write("robin\\nwren\\n")
""")
    inputs.write_fashion_sample(user.home / "fashion", 1000)
    user.run(f"python ~/own_models.py\nmount --bind ~/fashion {inputs.FASHION}")
    page.follow(until="--fine-tune")
    assert list(pd.read_csv(user.files / "sentiments.csv").label) == ["POSITIVE", "NEGATIVE"]
    assert "dahlia" in page.follow(until="fashion-mnist")
    assert float(re.search(r"rows correct: accuracy ([\d.]+)", page.follow(until="file put"))[1]) > 0.6
    user.run("gradmill up" + "".join(f"\ngradmill model import {name}.safetensors --model {name}" for name in ("resnet50", "sentiment")))
    page.follow(until="import_model")
    discard_cluster(user)  # The examples in Python register the same names again.
    user.run("rm *.safetensors\ngradmill up --host box1")
    user.python('import glob, pandas as pd\ntickets, paths = pd.read_csv("tickets.csv"), glob.glob("flowers/test/*/*.jpg")')
    page.follow()
    user.python("""
assert list(sentiment.predict(["we love you"])) == ["POSITIVE"] and embeddings.shape == (4, 2048)
assert list(client.predict("flowers", ["photo.jpg"])) == ["dahlia"]
""")


@guide("python")
def python(user, page):
    inputs.write_customers(user.files, churn="Churn", new=None)
    page.follow(until="cluster=")
    user.python("assert probabilities.shape == (400, 2) and network.score(pixels / 16, digits) > 0.95")
    user.python('warnings.simplefilter("default", gradmill.DiagnosticWarning)')  # The page has made them errors.
    user.run("gradmill up")
    page.follow(until="tls_cert")
    user.python("assert search.best_score_ > 0.75 and (model.predict_proba(new_rows) == probabilities).all()")
    user.stop_servers()
    tls = "--tls-cert certs/{0}.crt --tls-key certs/{0}.key --tls-ca certs/ca.crt".format
    user.run(f"""
scripts/make-certs certs --host box1
gradmill-coordinator 9000 load-balancing --host 0.0.0.0 {tls("coordinator")}
gradmill-node 9001 0 --join box1:9000 {tls("node")}
""")
    page.follow(until="register_model")
    user.stop_servers()
    user.run("gradmill up")
    page.follow(until="cancel_job")
    user.run("gradmill job submit train --data data/letters --no-wait")


@guide("secure")
def secure(user, page):
    user.run("gradmill up")
    page.follow(until="--role operator")
    discard_cluster(user)

    user.run("gradmill up --host box1")
    page.follow(until="/audit")
    password = user.printed(r"user admin, password (\S+)")
    user.run(f"TOKEN=$(curl -s --cacert ~/.config/gradmill/login/cluster-ca.crt -u admin:{password} "
             """https://box1:9080/api/v1/tokens --json '{"name": "audit"}' | jq -r .secret)""")
    assert '"ada"' in page.follow(until="token list")
    user.run("gradmill user add ada --role operator")
    page.placeholders = {"NAME": lambda _: user.printed(r"^(token-\w+) +- +node"), r"\bPID\b": "$(jobs -p %gradmill-coordinator)"}
    page.follow(until="make-certs")
    discard_cluster(user)

    user.run("rm compute_nodes.txt")
    page.follow(until="node list")
    user.run('timeout 60 sh -c "until gradmill node list --coordinator head:9000 $(tls viewer) | grep alive; do sleep 0.2; done"')
    assert "worker1:9001" in page.follow()
    user.run("curl -s --cacert certs/ca.crt -u ada https://head:9080/api/v1/tokens --json '{\"name\": \"tls\"}'")


@guide("serve")
def serve(user, page):
    fruit = inputs.customers(label="kind").rename(columns={"tenure": "weight", "region": "colour", "day": "picked", "MonthlyCharges": "price"})
    fruit.drop(columns=["customerID", "Contract"]).to_csv(user.files / "fruit.csv", index=False)
    inputs.write_flowers(user.files)
    user.run("gradmill train fruit.csv\ngradmill train flowers/train\ncp photo.jpg rose.jpg\ncp photo.jpg tulip.jpg")
    page.follow(until="curl", check=True)
    page.follow(until="rose.jpg")
    user.stop_servers()
    user.run("gradmill serve flowers")
    assert page.follow(until="--token-file").count('"label": "dahlia"') == 2
    user.stop_servers()
    user.run("""
openssl req -x509 -newkey ed25519 -noenc -subj /CN=fruit -addext subjectAltName=DNS:fruit.example.com -keyout tls.key -out tls.crt
export CURL_CA_BUNDLE=$PWD/tls.crt
""")
    user.python("""
import gradmill, requests
model, records = gradmill.load("fruit.safetensors"), [{"weight": 12, "colour": "west", "picked": "2024-05-17", "price": 25}]
""")
    assert "'predictions'" in page.follow()


@guide("train")
def train(user, page):
    inputs.write_customers(user.files, churn="Churn", recent="Churn", sales="sold")
    inputs.customers(label="diagnosis").assign(patient_id=lambda table: table.index // 4).to_csv(user.files / "visits.csv", index=False)
    inputs.customers(label="late").assign(damaged=lambda table: table.tenure > 50).to_csv(user.files / "orders.csv", index=False)


@guide("troubleshoot")
def troubleshoot(user, page):
    user.run("gradmill up\ngradmill train data/penguins/penguins.csv")
