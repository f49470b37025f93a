"""Creates the Spark tables that a guide assumes, and runs its code blocks in order.

usage: follow_guide.py GUIDE
"""

import random
import re
import subprocess
import sys
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path

import ray
from pyspark.sql import SparkSession

SCHEMA = (
    "customer_id string, region string, plan string, joined date, last_seen timestamp, "
    "calls int, usage float, fee decimal(6, 2), autopay boolean, churn string"
)
REGIONS = ["north", "Asia/Pacific", "New York"]  # Spark escapes the slash.
PLANS = ["007", "7", "010"]


def customer(number):
    """Return a row whose label depends on every feature. A tenth of the values are missing."""
    generator = random.Random(number)
    risks = [generator.random() for _ in range(8)]
    features = [
        REGIONS[int(3 * risks[0])],
        PLANS[int(3 * risks[1])],
        date(2020, 1, 1) + timedelta(days=int(1500 * risks[2])),
        datetime(2025, 1, 1, tzinfo=UTC) + timedelta(days=300 * risks[3]),
        int(20 * risks[4]),
        50 * risks[5],
        Decimal(f"{100 * risks[6]:.2f}"),
        risks[7] > 0.5,
    ]
    features = [None if generator.random() < 0.1 else value for value in features]
    return f"{number:08}", *features, "Yes" if sum(risks) > 4.3 else "No"


def start_spark(guide):
    """Start a session with the settings that the guide recommends, and create the tables."""
    builder = SparkSession.builder.master("local[2]").config("spark.ui.enabled", False)
    builder.config("spark.sql.execution.arrow.maxRecordsPerBatch", 7)
    builder.config(map=dict(re.findall(r"`(spark\.[\w.]+)=(\w+)`", guide)))
    spark = builder.getOrCreate()
    rows = [customer(number) for number in range(2500)]
    spark.createDataFrame(rows[500:], SCHEMA).createTempView("customers")
    spark.createDataFrame(rows[:500], SCHEMA).drop("churn").createTempView("new_customers")
    return spark


def add_empty_part_files(spark):
    """Add the file that Spark writes when a job appends no rows to a partition."""
    for name in "customers", "new_customers":
        no_rows = spark.table(name).drop("region").limit(0)
        no_rows.write.mode("append").parquet(f"{name}/region=Asia%2FPacific")


def main():
    guide = Path(sys.argv[1]).read_text()
    with (
        start_spark(guide) as spark,
        ray.init("local", num_cpus=2, include_dashboard=False, object_store_memory=200 << 20),
    ):
        namespace = {"__name__": "__main__"}
        for language, code in re.findall(r"^```(python|sh)\n(.*?)^```", guide, re.M | re.S):
            if language == "python":
                exec(code, namespace)
            else:
                add_empty_part_files(spark)
                subprocess.run(["sh", "-ec", code], check=True)


if __name__ == "__main__":
    main()
