#!/usr/bin/env bash
# Each annotation and ConfigMap key that the ingress controller accepts has a case in ingress-settings/cases.txt.
# suite: tier=quick seconds=1 covers=addons/ingress-controller,common/ingress
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/integration/network/ingress-settings/names.sh

accepted=$(names_of 'TRAFFIC|PROTECTIVE|ACCESS|ROUTE' | sort)
tested=$(awk -F ' +[|] +' 'NF == 5 && !/^#/ && $4 != $5 {sub(/=.*/, "", $1); print $1}' "$CASES" | sort -u)
rows=$(cat common/ingress/annotations.c addons/ingress-controller/global_keys.c |
    grep -cE '\.kind = VALUE_[A-Z]+[,}].*},$|SETTING_[A-Z_]+\(.*},$')
check_equal "every row of the tables is found" "$rows" "$(names_of 'TRAFFIC|PROTECTIVE|ACCESS|ROUTE|HARMLESS|UNENFORCED' | wc -l)"
check_empty "every accepted name has a case in which it makes a difference" comm -23 <(echo "$accepted") <(echo "$tested")
check_empty "every case is about an accepted name" comm -13 <(echo "$accepted") <(echo "$tested")
finish
