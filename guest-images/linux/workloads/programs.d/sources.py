"""Parses, rewrites, compares and summarizes modules of Python's library."""
import ast
import collections
import difflib
import fractions
import inspect
import json
import re
import textwrap

for module in (difflib, fractions, textwrap):
    source = inspect.getsource(module)
    tree = ast.parse(source)
    kinds = collections.Counter(type(node).__name__ for node in ast.walk(tree))
    rewritten = ast.unparse(tree)
    print("\n".join(difflib.unified_diff(source.splitlines(), rewritten.splitlines())))
    words = sorted(set(re.findall(r"[a-z]{5,}", source)))
    similar = {word: difflib.get_close_matches(word, words) for word in words[::25]}
    print(json.dumps({"kinds": kinds, "similar": similar}, indent=1, sort_keys=True))
    print(textwrap.fill(source, 60))
    print(sum(fractions.Fraction(len(word), rank) for rank, word in enumerate(words, 1)))
