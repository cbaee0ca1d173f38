# Sourced by tests/e2e/documents.sh: check_document FILE runs the commands that a page shows, in order. Commands are
#   - the statements of ```sh blocks,
#   - the lines after "$ " in ```console blocks, followed by their output,
#   - `...` in running text, if it is a complete command of kubectl, skiff, curl, docker or make without a PLACEHOLDER.

# documented_commands FILE: prints each command and the output shown for it, both ended by a zero byte.
documented_commands() {
    local line block='' indent='' statement='' shown=''
    while IFS= read -r line; do
        if [[ $line =~ ^(\ *)\`\`\`(.*) ]]; then
            [ -z "$statement" ] || printf '%s\0' "$statement" "$shown"
            statement='' shown='' indent=${BASH_REMATCH[1]}
            if [ -n "$block" ]; then block=''; else block=${BASH_REMATCH[2]:-text}; fi
            continue
        fi
        line=${line#"$indent"}
        case $block:$line in
        sh:*)
            statement+=$line$'\n'
            [ -z "$(bash -n <<<"$statement" 2>&1)" ] || continue # incomplete, as in a here-document
            printf '%s\0' "$statement" ''
            statement=''
            ;;
        'console:$ '*)
            [ -z "$statement" ] || printf '%s\0' "$statement" "$shown"
            statement=${line#'$ '} shown=''
            ;;
        console:*) shown+=$line$'\n' ;;
        :*\`kubectl\ * | :*\`skiff\ * | :*\`curl\ * | :*\`docker\ * | :*\`deploy/host\ * | :*\`make\ *)
            grep -oP '(?<!`)`\K((kubectl|skiff|curl|docker|deploy/host) [^\s`]+ |make )[^`]+(?=`)' <<<"$line" |
                grep -vP '\.\.\.|(^|[ /_=:])[A-Z]{4,}(?![A-Z_]*=)|^kubectl create deployment$' | sed 's/$/\n/' | tr '\n' '\0'
            ;;
        esac
    done <"$1"
}

# The first three words of each line. Words with digits (pod names, addresses, ages) differ from run to run and are masked.
line_beginnings() { awk 'NF { for (i = 1; i <= 3; i++) if ($i ~ /[0-9]/) $i = "#"; print $1, $2, $3 }' <<<"$1"; }

# behaves_as_shown STATUS OUTPUT SHOWN: the command succeeded, unless the page shows a refusal, and some line begins as shown.
behaves_as_shown() {
    if [[ $3 == *" is invalid"* ]]; then [ "$1" -ne 0 ]; else [ "$1" -eq 0 ]; fi &&
        { [ -z "$3" ] || grep -qFxf <(line_beginnings "$3") <(line_beginnings "$2"); }
}

type_command() {
    if [[ $1 == *"exec -it"* ]]; then # needs a terminal, and somebody who types
        script -qec "$1" /dev/null <<<exit
    elif [[ $1 == *"flow --web"* ]]; then # serves until it is stopped
        up_to 10 '^From another machine' bash -c "exec $1 --no-browser" | grep .
    else
        bash -c "$1" </dev/null
    fi
}

# check_command COMMAND SHOWN: tries again for a while, as a reader does when something is not ready yet.
check_command() {
    local end=$((SECONDS + 30 * PATIENCE)) name=${1%%$'\n'*} output tries=0
    until
        output=$(type_command "$1" 2>&1)
        behaves_as_shown $? "$output" "$2"
    do
        if [ $SECONDS -ge $end ] || [[ $output == *"already exists"* ]]; then
            fail "$name" "$output${2:+$'\nThe page shows:\n'$2}"
            return 1
        fi
        pause $((tries++))
    done
    pass "${name%% # *}"
}

# Such a command would replace the cluster under test or install one on this machine, wherever in a statement it stands. The suites of the
# packages and of the installer run them, on machines of their own.
changes_this_machine() {
    local boundary='[^[:alnum:]_-]' commands='up|down|init|join|leave|reset|restore|recover|upgrade|rollback|run|agent|image --repair'
    [[ " $1 " =~ $boundary(sudo|sudoedit|skiff[[:space:]\\]+($commands))$boundary ]]
}

check_document() {
    local command shown
    echo "$1"
    while IFS= read -r -d '' command <&3 && IFS= read -r -d '' shown <&3; do
        ! changes_this_machine "$command" || continue
        case $command in
        export\ * | .\ *) eval "$command" ;;
        [[:space:]]*) ;;
        *) check_command "$command" "$shown" ;;
        esac
    done 3< <(documented_commands "$1")
}
