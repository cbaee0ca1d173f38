# Reads the schema files of core/v1 and meta/v1, and prints the rows of the table in server/pod_protobuf.c:
# the fields of Pod, and of each type within it. An empty row ends a type.
/^(kind|type) / { type = $2; count[type] = 0 }
/^  [a-zA-Z]/ {
    sub(/ -- .*/, "")
    n = ++count[type]
    name[type, n] = $1
    number[type, n] = $2
    shape[type, n] = $3 ~ /^\[\]/ ? "LIST" : $3 ~ /^map</ ? "MAP" : / inline( |$)/ ? "INLINE" : "ONE"
    gsub(/^\[\]|^map<|>$/, "", $3)
    sub(/.*\./, "", $3)
    value[type, n] = $3
}

function first_row(of) {
    if (!(of in start)) {
        start[of] = rows + 0
        rows += count[of] + 1
        queue[++queued] = of
    }
    return start[of]
}

END {
    first_row("Pod")
    for (i = 1; i <= queued; i++) {
        type = queue[i]
        for (n = 1; n <= count[type]; n++) {
            of = value[type, n]
            is_message = of in count
            printf "{\"%s\", %d, SHAPE_%s, VALUE_%s, %d},\n", name[type, n], number[type, n], shape[type, n],
                is_message ? "MESSAGE" : toupper(of), is_message ? first_row(of) : 0
        }
        print "{\"\", 0, 0, 0, 0},"
    }
}
