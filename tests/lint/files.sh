# Sourced by tests/lint/run: sorts the files in "$@", or all files, into one array for each linter.
# shellcheck disable=SC2034 # the linters read the arrays
all_files() { find . \( -name .git -o -name node_modules -o -path ./build \) -prune -o -type f -printf '%P\n' | sort; }

declare -A exempt_by=()
for list in older older-python-lua older-wide; do
    while read -r file; do exempt_by[$file]=$list; done < <(grep -v '^#' "tests/lint/$list.txt")
done

# Sets $language from the file's suffix or its first line.
detect_language() {
    local first_line
    case $1 in
    *.c | *.h | *.md | *.lua) language=${1##*.} ;;
    *.py) language=python ;;
    *.js | *.mjs | *.cjs) language=javascript ;;
    *)
        read -r -n 100 first_line <"$1"
        case "$first_line " in
        '#!'*[/\ ]sh\ *) language='sh' ;;
        '#!'*bash\ *) language=bash ;;
        '#!'*python*) language=python ;;
        *) [[ $1 == *.sh ]] && language=bash || language=other ;;
        esac
        ;;
    esac
}

is_test() { [[ $1 == tests/* && $1 != tests/@(tools|lint)/* ]]; }

c_files=() c_sources=() older_c_sources=() bash_scripts=() sh_scripts=() documents=() page=()
javascript=()
python=() typed_python=() lua=() narrow=()
add_file() {
    local language exemption=${exempt_by[$1]:-}
    if [[ $exemption == older* && $exemption != older-wide ]]; then
        [[ $1 != *.c || ($1 == tests/* && $1 != tests/fuzz/*) ]] || older_c_sources+=("$1")
        return
    fi
    detect_language "$1"
    [[ $1 != tools/flow/web/page/* ]] || page+=("$1")
    case $language in
    c) c_files+=("$1") c_sources+=("$1") ;;
    h) c_files+=("$1") ;;
    md) documents+=("$1") ;;
    bash) bash_scripts+=("$1") ;;
    sh) sh_scripts+=("$1") ;;
    javascript) javascript+=("$1") ;;
    lua) lua+=("$1") ;;
    python) python+=("$1") && { is_test "$1" || typed_python+=("$1"); } ;;
    esac
    [[ $language != @(bash|sh|python|lua) || $exemption == older-wide ]] || narrow+=("$1")
}

while read -r file; do add_file "$file"; done < <(if (($#)); then realpath --relative-base=. -- "$@"; else all_files; fi)

# A linter without files is not run, so a directory that has moved must not go unnoticed.
empty_lists() {
    local name first
    for name; do
        first="${name}[0]"
        [[ -n ${!first:-} ]] || echo "found no files for the list $name"
    done
}
(($#)) || check_empty "files of each language were found" empty_lists c_sources bash_scripts sh_scripts documents page javascript lua
