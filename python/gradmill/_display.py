"""Shows results in notebooks with the components of the HTML report, without any network access."""

import html
import json
from typing import Any

from gradmill import _core


def framed_report(content: object, title: str) -> str:
    """Return an HTML element that shows `content`; see gradmill::report_html()."""
    page = html.escape(_core.report_html(json.dumps(content)))
    # The frame isolates the styles and scripts. The page sets its height if the notebook allows.
    style = "width: 100%; height: 30rem; border: 0"
    return f'<iframe title="{html.escape(title)}" style="{style}" srcdoc="{page}"></iframe>'


class ModelDisplay:
    """Shows a fitted model's scores, leaderboard and importances instead of its parameters."""

    def _repr_mimebundle_(self, **options: Any) -> dict[str, str]:
        bundle: dict[str, str] = super()._repr_mimebundle_(**options)  # type: ignore[misc]
        # scikit-learn omits HTML if the user has configured a plain display.
        if "text/html" in bundle and (model := getattr(self, "_model", None)) is not None:
            name = type(self).__name__
            summary = json.loads(model.training_summary())
            bundle["text/html"] = framed_report({**summary, "title": name}, name)
        return bundle
