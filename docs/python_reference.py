"""Writes docs/reference/python.md from the docstrings of the names in `gradmill.__all__`.

usage: PYTHONPATH=build/release/python build/venv/bin/python docs/python_reference.py

It imports the package, because the estimators get their parameters from the engine's option table.
python/tests/test_reference.py checks that the page is up to date.
"""

import inspect
import re
import textwrap
from annotationlib import Format
from pathlib import Path

import gradmill

PAGE = Path(__file__).parent / "reference/python.md"
INTRODUCTION = """\
# Python API

<!-- docs/python_reference.py generates this page. Edit the docstrings instead. -->

For an introduction, see [Train and predict from Python](../how-to/python.md). All estimators also
have scikit-learn's `get_params` and `set_params`, and a `score` method.
"""
# The sections of a NumPy docstring that list names or types. Other sections are prose.
LISTS = {"Parameters", "Other Parameters", "Attributes", "Returns", "Yields", "Raises", "Warns"}


def prose(text):
    """Convert reStructuredText to Markdown, which would take <NAME> for a tag and * for italics."""
    parts = text.replace("``", "`").split("`")
    parts[::2] = [re.sub(r"<(?=\w)", "&lt;", part).replace("*", r"\*") for part in parts[::2]]
    return "`".join(parts)


def summary(value):
    return prose(" ".join(inspect.getdoc(value).split("\n\n")[0].split()))


def link(name):
    return f"[`{name}`](#{name.replace('.', '').lower()})"


def signature(name, value):
    """Return a code block with the call. The types are in the docstring, so it omits them."""
    declared = inspect.signature(value, annotation_format=Format.STRING)
    parameters = [
        parameter.replace(annotation=parameter.empty)
        for parameter in declared.parameters.values()
        if parameter.name != "self"
    ]
    call = name + str(inspect.Signature(parameters)).replace("<factory>", "...")
    lines = textwrap.wrap(call, 88, subsequent_indent="    ", break_on_hyphens=False)
    return "\n".join(["```python", *lines, "```"])


def members(cls):
    """Yield the public methods and properties that gradmill defines, in the order of its source."""
    seen = set()
    for base in reversed(cls.__mro__):
        if base.__module__.startswith("gradmill."):
            for name in vars(base):
                value = getattr(cls, name, None)
                is_member = inspect.isroutine(value) or isinstance(value, property)
                if is_member and not name.startswith("_") and name not in seen:
                    seen.add(name)
                    if not re.fullmatch(r"set_\w+_request", name):  # scikit-learn adds these.
                        yield name, value


def list_item(head, description):
    name, _, kind = head.partition(" : ")
    label = f"`{name}` ({prose(kind)})" if kind else prose(name)
    return f"- {label}: {prose(' '.join(description.split()))}".removesuffix(": ")


def docstring(name, value, first_uses):
    """Yield the paragraphs of a docstring. Training options that appeared before become links."""
    if not (text := inspect.getdoc(value)):
        raise ValueError(f"gradmill.{name} has no docstring")
    description, *sections = re.split(r"^(\w[\w ]*)\n-{3,}$", text, flags=re.MULTILINE)
    yield prose(description.strip())
    for title, body in zip(sections[::2], sections[1::2], strict=True):
        if not body.strip():
            continue
        yield f"**{title}**"
        if title not in LISTS:
            yield f"```pycon\n{body.strip()}\n```" if ">>>" in body else prose(body.strip())
            continue
        items, repeated = [], {}
        for entry in re.findall(r"^(\S.*)((?:\n +.*|\n(?=\n +))*)", body, re.MULTILINE):
            if title == "Other Parameters" and first_uses.setdefault(entry, name) != name:
                repeated.setdefault(first_uses[entry], []).append(f"`{entry[0].split()[0]}`")
            else:
                items.append(list_item(*entry))
        items += [f"- As for {link(owner)}: {', '.join(same)}" for owner, same in repeated.items()]
        yield "\n".join(items)


def section(name, first_uses):
    """Yield the paragraphs of a function, or of a class and its members."""
    value = getattr(gradmill, name)
    yield f"## `{name}`"
    # Users do not construct the other classes.
    if not inspect.isclass(value) or re.search(r"Parameters\n-", inspect.getdoc(value) or ""):
        yield signature(f"gradmill.{name}", value)
    yield from docstring(name, value, first_uses)
    for member_name, member in members(value) if inspect.isclass(value) else ():
        qualified = f"{name}.{member_name}"
        yield f"### `{qualified}`"
        if not isinstance(member, property):
            yield signature(member_name, member)
        owner = first_uses.setdefault(member, qualified)
        if owner == qualified:
            yield from docstring(qualified, member, first_uses)
        else:
            yield f"{summary(member)} See {link(owner)}."


def render():
    first_uses = {}  # Maps a method or a training option to the section that describes it.
    sections = [paragraph for name in gradmill.__all__ for paragraph in section(name, first_uses)]
    rows = [f"| {link(name)} | {summary(getattr(gradmill, name))} |" for name in gradmill.__all__]
    index = "\n".join(["| Name | Summary |", "|---|---|", *rows])
    return "\n\n".join([INTRODUCTION.strip(), index, *sections]) + "\n"


if __name__ == "__main__":
    PAGE.write_text(render())
