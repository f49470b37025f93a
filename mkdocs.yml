# The settings of the documentation site. scripts/docs builds it with Zensical, which reads MkDocs's format.
site_name: gradmill
site_description: Reproducible machine learning on CPU clusters
site_dir: build/site

theme:
  font: false  # The default fonts would be loaded from a CDN.
  logo: images/icon.svg
  favicon: images/icon.svg
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      accent: teal
      toggle: {icon: lucide/sun, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      accent: teal
      toggle: {icon: lucide/moon, name: Switch to light mode}

extra_css: [assets/site.css]

# Links and search also work if the site is opened from the disk. Without this copy, the polyfill would come from a CDN.
plugins: [search, offline]
extra:
  polyfills: [assets/iframe-worker.js]

# Only what GitHub renders too, so that a page reads the same in the repository.
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}

exclude_docs: |
  /diagnostic_codes.*
  /man/
  /options.sh
  /python_reference.py

# Absolute links lead into the repository. tests/source_links.py checks them, and that every page is listed below.
nav:
  - Home: index.md
  - Tutorial: tutorial.md
  - How-to guides:
      - Get started:
          - how-to/install.md
          - how-to/web-ui.md
          - how-to/h2o-autogluon.md
      - Models:
          - how-to/train.md
          - how-to/predict.md
          - how-to/evaluate.md
          - how-to/pretrained.md
          - how-to/models.md
          - how-to/serve.md
      - Interfaces:
          - how-to/python.md
          - how-to/cpp.md
          - how-to/http.md
          - how-to/spark-ray.md
          - how-to/mlflow.md
      - Use a cluster:
          - how-to/cluster.md
          - how-to/jobs.md
          - how-to/files.md
      - Operate a cluster:
          - how-to/secure.md
          - how-to/containers.md
          - how-to/autoscale.md
          - how-to/high-availability.md
          - how-to/monitor.md
          - how-to/maintain.md
      - Diagnose:
          - how-to/troubleshoot.md
          - how-to/benchmark.md
  - Reference:
      - reference/options.md
      - reference/diagnostics.md
      - reference/input-data.md
      - reference/model-files.md
      - reference/python.md
      - reference/mlp.md
      - reference/runtime.md
  - Design:
      - design/training.md
      - design/one-round.md
      - design/scheduling.md
      - design/data-path.md
      - design/guarantees.md
      - design/accuracy.md
