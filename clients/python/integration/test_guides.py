"""The code in the guides is code that runs."""

import re
import subprocess
import sys
import textwrap

from applications import APPS
from conftest import ROOT, TIMEOUT


def examples(page):
    found = re.findall("```python\n(.*?)```", (ROOT / "docs/libraries" / page).read_text(), re.DOTALL)
    assert found
    return found


def test_each_recipe_is_part_of_a_tested_application():
    source = "".join(file.read_text() for file in APPS.glob("*.py"))
    for recipe in examples("python-frameworks.md"):
        assert recipe in source or textwrap.indent(recipe, "    ") in source


def test_the_examples_of_the_fence_run(locks, tmp_path):
    code = "".join(examples("fencing.md")) + "print(db.execute('SELECT * FROM payments').fetchall())"
    output = subprocess.check_output([sys.executable, "-c", code], cwd=tmp_path, text=True, timeout=TIMEOUT)
    assert output == "paid\n[(42,)]\n"
