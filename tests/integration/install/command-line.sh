#!/usr/bin/env bash
# What a newcomer sees of the command line: help, suggestions after a typo, and completion in bash, zsh and fish.
# suite: tier=ci seconds=4 needs=shells covers=tools/skiff
# shellcheck disable=SC2016 # other shells expand these
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bin=$PWD/${BUILD:-build}/bin
cp "$bin/skiff" "$work"
chown -R 65534 "$work"
as_user() { setpriv --reuid=65534 --regid=65534 --clear-groups env --chdir="$work" HOME="$work" "$@"; }
skiff() { as_user ./skiff "$@"; }

echo "-- help"
first_commands() { skiff --help | awk '/^  (skiff|kubectl) / {print $2}' | xargs; }
check_equal "the overview begins with a few commands" "up status kubectl flow down test init join" "$(first_commands)"
mapfile -t commands < <(skiff help all | awk '/^  skiff / {print $2}')
check_equal "and names all the others" "${commands[*]}" "$(skiff --help | sed -n '/^All commands/,/^$/p' | cut -c21- | tr -d , | xargs)"
for command in up down example host host-stop host-start host-replace configure image restore status; do
    check_output "$command --help has examples, without root or the scripts" "^  sudo .*skiff $command" skiff $command --help
    check_equal "its script and \`skiff help\` print the same" "$(skiff help $command)" "$(deploy/$command --help)"
done
check_output "the help of up has its settings" '^  NO_DEMO=1 ' skiff up -h
check_output "a script answers --help before the first build" 'skiff down \[--keep-data\]' env BUILD=build/none deploy/down --help
check_fails "a script's usage names the command" '^usage: skiff host-replace NAME' deploy/skiff host-replace

echo "-- typos"
ending() { "$@" 2>&1 | sed -n '1s/.*; //; 1p' | tr '\n' ' ' && echo "${PIPESTATUS[0]}"; } # of the message, and the exit status
while IFS='|' read -r typed wanted; do
    read -ra words <<<"$typed"
    check_equal "skiff $typed" "$wanted" "$(ending skiff "${words[@]}")"
done <<'END'
statsu|did you mean `skiff status`? 2
host-sotp cp-1|did you mean `skiff host-stop`? 2
help dwon|did you mean `skiff down`? 1
token lsit|did you mean `skiff token list`? 1
join --tokne=x|did you mean `--token`? 2
down --kep-data|did you mean `--keep-data`? 2
image --wiht node|did you mean `--with`? 2
up --hlep|did you mean `--help`? 2
test --nodse 1 -- true|did you mean `--nodes`? 2
frobnicate|`skiff --help` lists them 2
token show|skiff: 'show' is not one of: create list delete 1
up --no-demo|skiff: unknown option --no-demo 2
END
check_fails "kubectl flow" 'did you mean `--watch`' "$bin/flow" --wach
check_fails "a component" 'did you mean `--kubeconfig`' "$bin/scheduler" --kubeconfgi=x

echo "-- completion"
as_user mkdir -p functions share/fish/vendor_completions.d .local/share/fish/generated_completions # or fish reads all man pages
skiff completion >"$work/completion.bash"
skiff completion zsh >"$work/functions/_skiff"
skiff completion fish >"$work/share/fish/vendor_completions.d/skiff.fish"
touch "$work/archive.tar"
# press_tab SETUP SHELL...: types each line of standard input and a tab into an interactive shell, and prints the arguments that skiff gets.
press_tab() { as_user XDG_DATA_DIRS="$work/share" TERM=dumb python3 -c "$(<tests/integration/install/command-line.py)" "$@"; }
typed=$'skiff host-rep\nskiff token cr\nskiff down --ke\nskiff host-stop cp-3 --po\nskiff help rot\nskiff image arch'
wanted=$'host-replace\ntoken create\ndown --keep-data\nhost-stop cp-3 --power-off\nhelp rotate-key\nimage archive.tar'
check_equal "bash" "$wanted" "$(press_tab '. ./completion.bash' bash --norc <<<"$typed")"
check_equal "zsh, from its fpath" "$wanted" "$(press_tab 'fpath+=($PWD/functions); autoload compinit; compinit -u -D' zsh -f <<<"$typed")"
check_equal "zsh, sourced" "$wanted" "$(press_tab 'autoload compinit; compinit -u -D; . <(./skiff completion zsh)' zsh -f <<<"$typed")"
check_equal "fish" "$wanted" "$(press_tab true fish <<<"$typed")"
check_output "fish shows descriptions, with their quotes" $'^certs\t.* the API\'s$' \
    as_user fish -c './skiff completion fish | source; complete -C "skiff cer"'
finish
