#!/usr/bin/env bash
# Each linter of tests/lint/run fails on a bad new file, and passes good and exempt ones. They run in a small copy of the repository.
# suite: tier=full seconds=16 needs=linters,uninstrumented covers=tests/lint
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
repository=$PWD
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

write() { # FILE LINE...
    mkdir -p "$(dirname "$1")"
    printf '%s\n' "${@:2}" >"$1"
}
comment() { printf '%s %0*d' "$1" $(($2 - ${#1} - 1)) 0; } # MARK COLUMNS

cp --parents -r .clang-format .clang-tidy .shellcheckrc tools/flow/web/page/tsconfig.json tests/lib.sh tests/lint "$work"
write "$work/Makefile" "lint-flags: ; @echo $(make -s --no-print-directory lint-flags)"
cd "$work" || exit 1
ln -s "$repository/build" build
write tests/tools/npm '#!/bin/bash' "exec ${repository@Q}/tests/tools/npm \"\$@\""
chmod +x tests/tools/npm
write tests/lint/rules.sh '# These need the whole product.'
rm tests/lint/*.py
find tests -type f >tests/lint/older.txt
write tests/lint/older-python-lua.txt old.py old.lua
write tests/lint/older-wide.txt wide.sh
printf '%s\n' old.c old.sh >>tests/lint/older.txt

write good.c 'int good(void)' '{' '    return 0;' '}'
write good.sh 'echo good' "$(comment '#' 140)"
write helpers/outer.sh '. helpers/inner.sh'
write helpers/inner.sh '# shellcheck disable=SC2034,SC2154' 'list=(a b) given=1' 'greet() { echo "$wanted"; }'
write good-user.sh '. helpers/outer.sh' 'wanted=$given' 'greet'
write good-sh '#!/bin/sh' 'echo good'
write good.py 'from old import ONE' '' '' 'def good() -> int:' '    return ONE' "$(comment '#' 139)é"
write tests/e2e/good.py 'def without_annotations(value):' '    return value'
write tests/bench/good.lua 'function request() return wrk.format("GET", "/") end' "$(comment -- 140)"
write deploy/sandbox/good.lua 'core.sleep(1)'
write addons/ingress-controller/nginx/good.lua 'ngx.say("good")'
write tests/e2e/good.mjs 'console.log(process.argv);'
write tools/flow/web/page/good.js 'export const good = 1;'
write README.md '# Good'
write old.c 'int  old(int a) { return a && a + 1 && a + 1; }'
write old.sh 'unused=1' "$(comment '#' 141)"
write old.py 'import os' 'ONE = 1' 'def old(a): return a' "$(comment '#' 141)"
write old.lua 'undefined()' "$(comment -- 141)"
write wide.sh "$(comment '#' 141)"
check "good and exempt files pass" tests/lint/run
check "exempt files pass when they are named" tests/lint/run --quick ./old.c "$work/old.py" old.lua old.sh wide.sh good.sh

write format.c 'int  format;'
write lib/tidy.h 'static inline int tidy(int a)' '{' '    return a + 1 && a + 1;' '}'
write tests/tidy.c '#include "lib/tidy.h"'
write warning.c '#include <unistd.h>' 'void warning(void)' '{' '    chdir("/");' '}'
write include.c 'int include(void)' '{' '    return puts("");' '}'
write callee.h 'void fill(char *text);'
write caller.c '#include "callee.h"' 'void caller(void)' '{' '    char text[2];' '    fill(text);' '}'
write callee.c '#include "callee.h"' 'void fill(char *text)' '{' '    text[5] = 0;' '}'
write old.c 'int old(int a) { int unused; return a; }'
write bad.sh 'unused=1' "$(comment '#' 141)"
write bad-bash '#!/usr/bin/env bash' 'unused=1'
write bad-user.sh '. helpers/outer.sh' 'echo "$list"'
write bad-caller.sh '. helpers/outer.sh' 'xargs greet'
write bad-sh '#!/bin/sh -e' '[[ -e file ]]'
write wide.sh 'unused=1'
write tests/e2e/bad.py 'import os' "$(comment '#' 141)"
write tests/tools/bad-python '#!/usr/bin/python3 -B' 'def untyped(value):' '    return undefined'
write bad.py 'number: int = ""'
write tests/bench/bad.lua 'core.sleep(1)' "$(comment -- 141)"
write deploy/sandbox/bad.lua 'wrk.format()'
write tests/e2e/bad.mjs 'undefinedFunction();'
write tools/flow/web/page/bad.js 'document.body.innerHTML = 1;'

declare -A report=()
for part in quick analysis; do
    check_fails "--$part fails on bad files" '^[0-9]+ passed, [1-9][0-9]* failed$' tests/lint/run --$part
    report[$part]=$LAST_OUTPUT
done
failure_of() { awk -v title="  FAIL  $2" '/^  (ok|FAIL) / {is_wanted = index($0, title) == 1} is_wanted' <<<"${report[$1]}"; }
finds() { check_output "$2: $3 is found" "$4" failure_of "$1" "$2"; } # PART TITLE WHAT REGEX

! type -P clang-format-14 >/dev/null || finds quick clang-format "a wrong layout" 'format.c:1:'
finds quick "the web page's types" "a wrong type" 'bad.js.*TS2322'
finds quick ESLint "markup in the web page" 'Use dom.js'
finds quick ESLint "an undefined name in a test" 'undefinedFunction.* no-undef'
finds quick flake8 "an unused import" 'bad.py:1:1: F401'
finds quick flake8 "an undefined name in a script without a suffix" 'bad-python:3:12: F821'
finds quick luacheck "HAProxy's global in a script for wrk" "bench/bad.lua:1:1: .*'core'"
finds quick luacheck "wrk's global in a script for HAProxy" "sandbox/bad.lua:1:1: .*'wrk'"
for file in bad.sh tests/e2e/bad.py tests/bench/bad.lua; do
    finds quick "lines of scripts" "a line of 141 columns in $file" " $file:2:"
done
finds analysis clang-tidy "a redundant expression in a header" 'tidy.h:3:.*misc-redundant-expression'
finds analysis clang-tidy "an unused result" 'warning.c:4:.*unused-result'
finds analysis clang-tidy "a missing #include" "include.c:3:.*'puts'"
finds analysis "clang compiles" "a warning in an older file" 'old.c:1:.*unused-variable'
finds analysis cppcheck "an overflow across two files" 'callee.c:4:.*ctuArrayIndex'
for file in bad.sh bad-bash wide.sh; do finds analysis "shellcheck on bash" "an unused variable in $file" " $file:.*SC2034"; done
finds analysis "shellcheck on bash" "a sourced array without an index" 'bad-user.sh:2:.*SC2128'
finds analysis "shellcheck on bash" "a sourced function that is used as a program" 'bad-caller.sh:2:.*SC2033'
finds analysis "shellcheck on sh" "bash syntax" 'bad-sh:2:.*SC3010'
finds analysis mypy "a wrong type" ' bad.py:1:.*assignment'
finds analysis mypy "a tool without annotations" 'bad-python:2:.*no-untyped-def'

check_fails "a named Lua file is checked" "'wrk'" tests/lint/run deploy/sandbox/bad.lua
check_fails "a file that does not exist is refused" 'missing.c is not a file' tests/lint/run good.c missing.c

# The report of a failure is shortened, so the findings go to a file. -w turns off the compiler's own warnings.
cp "$repository/tests/integration/harness/linters/faults.txt" faults.c
write copying/clang-tidy '#!/bin/bash' "$(type -P clang-tidy) \"\$@\" -w >findings"
chmod +x copying/clang-tidy
check_fails "clang-tidy fails on a fault for each of its checks" 'FAIL  clang-tidy' \
    env PATH="$work/copying:$PATH" tests/lint/run --analysis faults.c
silent_checks() {
    grep '^ ' .clang-tidy | grep -oP '\w+(-\w+)+(?=,|$)' | while read -r name; do grep -qF -- "$name" findings || echo "$name"; done
}
check_empty "each check that .clang-tidy names reports its fault" silent_checks
echo 'Checks: [' >.clang-tidy
check_fails "a syntax error in clang-tidy's settings is reported" 'FAIL  clang-tidy' tests/lint/run --analysis good.c

mkdir bin
ln -s /usr/bin/{awk,bash,dirname,grep,head,mktemp,realpath,rm,sed} bin
without_linters() { PATH=$work/bin tests/lint/run "$@"; }
check_fails "a missing clang-format is a failure" 'FAIL  clang-format-14 is installed' without_linters --quick good.c good.sh
check_fails "a missing linter names the packages" 'deploy/install .*packages-lint.txt' without_linters --analysis good.sh

rm -r tools/flow tests/e2e/bad.mjs
check_fails "a directory that has moved is reported" 'no files for the list page' tests/lint/run --quick
finish
