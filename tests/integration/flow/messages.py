"""Checks the phrases in flow's code against the catalog, which the compiler cannot do."""
import re
from pathlib import Path

from cases import Results

STRING = r'"(?:[^"\\]|\\.)*"'


def read_catalog():
    entries = []
    for file in Path("tools/flow/messages").glob("*.c"):
        entries += re.findall(rf'(?m)^    \{{"([\w/-]+)",((?:\s|,|NULL|{STRING})*)\}},$', file.read_text())
    return entries


def phrases(source):
    """Yields the first argument of each SAY, and the names of its own ARGs."""
    for start in re.finditer(r"\bSAY\(", source):
        depth, head, names = 1, None, set()
        for token in re.compile(rf"{STRING}|'.'|ARG\(\s*(\w+)|[(),]").finditer(source, start.end()):
            if depth == 1 and head is None and token[0] in ",)":
                head = source[start.end():token.start()]
            if depth == 1 and token[1]:
                names.add(token[1])
            depth += bool(token[1]) + (token[0] == "(") - (token[0] == ")")
            if not depth:
                break
        yield head, names


def main():
    entries, results = read_catalog(), Results()
    needs = {code: set(re.findall(r"\{([a-z]\w*)", text)) for code, text in entries}
    sources = [text for text in map(Path.read_text, Path("tools/flow").glob("*/*.c")) if "struct message messages_for_" not in text]
    uses = [(code, names) for source in sources for head, names in phrases(source) for code in re.findall(r'"([\w/-]+)"', head)]
    faults = {
        "no code has two entries": [code for code, text in entries if dict(entries)[code] != text],
        "every template's braces are balanced": [code for code, text in entries if text.count("{") != text.count("}")],
        "every entry is used": [code for code in needs if not any(f'"{code}"' in source for source in sources)],
        "every phrase has an entry": [code for code, _ in uses if code not in needs],
        "and the arguments that the entry names": [code for code, names in uses if needs.get(code, set()) - names],
    }
    for what, codes in faults.items():
        results.add(uses and not codes, what, " ".join(codes))
    results.finish()


if __name__ == "__main__":
    main()
