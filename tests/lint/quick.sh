# Sourced by tests/lint/run: the linters that need only seconds for all files.
# shellcheck disable=SC2154 # the lists of files.sh

# Other releases of clang-format lay some code out differently, so only release 14 decides. Debian 13 does not have it.
if type -P clang-format >/dev/null && [[ $(clang-format --version) != *'version 14.'* ]] && ! type -P clang-format-14 >/dev/null; then
    ((${#c_files[@]} == 0)) || echo "  (formatting is not checked: clang-format-14 is not installed)"
else
    lint clang-format c_files clang-format-14 clang-format-14 --dry-run --Werror
fi

if ((${#page[@]})) && require tsc; then check "the web page's types" tsc --project tools/flow/web/page --skipDefaultLibCheck; fi
# Debian's ESLint is too old for the page's syntax.
eslint() { "$(tests/tools/npm eslint@10)/node_modules/.bin/eslint" --config tests/lint/eslint.config.mjs --max-warnings 0 "$@"; }
lint ESLint javascript node eslint

# Debian's flake8, whichever Python is first on the PATH.
lint flake8 python /usr/bin/flake8 /usr/bin/flake8 --config tests/lint/flake8.ini
lint luacheck lua luacheck luacheck --config tests/lint/luacheckrc --no-color --quiet

has_no_wide_lines() {
    LC_ALL=C.UTF-8 grep -anHP '^.{141}' "$@"
    [ $? -eq 1 ]
}
lint "lines of scripts have at most 140 columns" narrow grep has_no_wide_lines
