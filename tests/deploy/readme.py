"""Converts each code block of README.md to a shell script, and creates the files that the commands read."""

import random
import re
import shlex
from pathlib import Path

import pandas as pd
from PIL import Image

PAGE = (Path(__file__).resolve().parents[2] / "README.md").read_text()
# Each script starts without a cluster or a login.
PRELUDE = """set -exo pipefail
exec 2>&1
scratch=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -r "$scratch"' EXIT
export XDG_STATE_HOME=$scratch/state XDG_CONFIG_HOME=$scratch/config
[ ! -e .venv/bin/activate ] || . .venv/bin/activate
start() {
  log=$(mktemp -p "$scratch")
  "${@:2}" >"$log" 2>&1 &
  timeout 120 sh -c "until grep -q '$1' $log; do sleep 0.1; done" || { cat "$log"; false; }
}
token() { sed -n "s/^  gradmill $1 .*--token //p" "$scratch"/tmp.*; }"""
# The commands that keep running, and what they print once they are ready.
SERVERS = {"gradmill up": "Ctrl-C", "gradmill join": "receiving heartbeats", "gradmill serve": "^http://",
           "compute_node": "listening on", "coordinator": "listening on"}
# What the surrounding text requires of a block that contains the key.
PREREQUISITES = {"--fine-tune": "scripts/install --extras finetune", "store:": "gradmill up",
                 'cluster="box1': "gradmill up --host box1"}
VARIABLES = """import csv
frame = list(csv.DictReader(open("churn.csv")))
labels = y = [row.pop("Churn") for row in frame]
X = [[float(row["price"]) / 100] for row in frame]
"""


def shell_command(line):
    command = line.split(" #")[0].rstrip(" &")
    ready = next((text for server, text in SERVERS.items() if command.startswith(server)), None)
    if "TOKEN" in command:  # It runs on another machine.
        verb = command.split()[1]
        command = f"env XDG_CONFIG_HOME=$scratch/{verb} " + command.replace("TOKEN", f"$(token {verb})")
    return f"start '{ready}' {command}" if ready else f"{command} || exit"


def scripts():
    """Yields each block's first line and script. `scripts/test` is left out, because it is a suite of its own."""
    for language, block in re.findall(r"```(sh|python)\n(.*?)\n```", PAGE, re.DOTALL):
        commands = [shell_command(command) for key, command in PREREQUISITES.items() if key in block]
        if language == "python":
            commands.append(f"python -c {shlex.quote(VARIABLES + block)}")
        else:
            commands += [shell_command(line) for line in block.splitlines() if not line.startswith("scripts/test")]
        yield block.splitlines()[0].split("#")[0].strip(), "\n".join([PRELUDE, *commands])


def starts_servers(script):
    return "\nstart '" in script


def write_inputs(directory):
    draw = random.Random(1)

    def table(label=None):
        rows = pd.DataFrame({"price": round(draw.uniform(0, 100), 2), "plan": draw.choice("abc")} for _ in range(120))
        if label:
            rows[label] = ["yes" if draw.gauss(price, 20) > 50 else "no" for price in rows.price]
        return rows

    for name, label in (("churn", "Churn"), ("test", "Churn"), ("new", None), ("clicks", "clicked")):
        table(label).to_csv(directory / f"{name}.csv", index=False)
    table("late").to_parquet(directory / "orders.parquet")
    table().to_excel(directory / "new-orders.xlsx", sheet_name="March", index=False)
    topics = {"billing": "You charged my card twice", "shipping": "The parcel has still not arrived"}
    pd.DataFrame({"text": f"{topic}, please look into order {n} today", "team": team}
                 for n in range(30) for team, topic in topics.items()).to_csv(directory / "tickets.csv", index=False)
    for flower, colour in (("poppy", "red"), ("iris", "blue")):
        folder = directory / "flowers/train" / flower
        folder.mkdir(parents=True, exist_ok=True)
        for n in range(10):
            noise = Image.frombytes("RGB", (64, 64), draw.randbytes(64 * 64 * 3))
            photo = Image.blend(Image.new("RGB", noise.size, colour), noise, 0.3)
            photo.save(folder / f"{n}.jpg")
    photo.save(directory / "photo.jpg")
