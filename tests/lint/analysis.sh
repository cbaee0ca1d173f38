# Sourced by tests/lint/run: the linters that need minutes for all files, or large packages.
# shellcheck disable=SC2154 # the lists of files.sh
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# on_all_processors SCRIPT FILE...: runs the shell command for batches of the files, which it gets as "$@".
on_all_processors() { printf '%s\0' "${@:2}" | xargs -0 -n 30 -P "$(nproc)" bash -c "$1" batch; }

# with_compiler_flags COMMAND FILE...: runs one of clang's tools.
with_compiler_flags() {
    local flags
    flags=$(make -s --no-print-directory lint-flags) || return
    flags+=' -Werror -include tests/lint/clang.h'
    flags+=' -fno-caret-diagnostics'             # or it prints how many warnings it ignored in each file
    flags+=' --no-system-header-prefix=assert.h' # clang-tidy ignores a side effect in a system header's macro
    on_all_processors "$1 \"\$@\" -- $flags" "${@:2}"
}

# cppcheck follows calls between files only in a single process, so it runs beside the others.
cppcheck_pid=
if ((${#c_sources[@]})) && require cppcheck; then
    tests/lint/cppcheck "${c_sources[@]}" &>"$scratch/cppcheck.log" &
    cppcheck_pid=$!
fi

# If clang-tidy finds its settings by itself, it ignores a file with a syntax error.
lint clang-tidy c_sources clang-tidy with_compiler_flags 'clang-tidy --quiet --config-file=.clang-tidy'

# Fuzzing needs clang, which warns about other things than GCC does. clang-tidy has compiled the other sources.
# clang-check is `clang -fsyntax-only` without a new process for each file.
lint "clang compiles the older sources of the product and of fuzz targets" older_c_sources clang-check with_compiler_flags clang-check

lint "shellcheck on bash scripts" bash_scripts shellcheck tests/lint/shellcheck
# .shellcheckrc, which names bash, takes precedence over a script's first line.
lint "shellcheck on sh scripts" sh_scripts shellcheck shellcheck --severity=warning --format=gcc --shell=dash

# One file at a time, because scripts in different directories may have the same module name.
mypy_each() {
    local file status=0
    for file; do /usr/bin/mypy --config-file tests/lint/mypy.ini --cache-dir "$scratch/mypy" "$file" || status=1; done
    return $status
}
lint mypy typed_python /usr/bin/mypy mypy_each

if [[ -n $cppcheck_pid ]]; then
    what="cppcheck (${#c_sources[@]} files)"
    if wait "$cppcheck_pid"; then pass "$what"; else fail "$what" "$(<"$scratch/cppcheck.log")"; fi
fi
