#include "tests/unit/cel/expressions.h"
#include "tests/unit/suite.h"

START_TEST(strings)
{
    static const struct expression cases[] = {
        {"'größe'.size()", "5"},
        {"'größe'.substring(2, 4)", "öß"},
        {"'größe'.charAt(2)", "ö"},
        {"'größe'.indexOf('e') == 4 && 'größe'.lastIndexOf('x') == -1", "true"},
        {"'a-b-c'.split('-')", "[a, b, c]"},
        {"'a-b-c'.split('-', 2)", "[a, b-c]"},
        {"'abc'.split('')", "[a, b, c]"},
        {"''.split('') + ''.split(',')", "[]"},
        {"'aaa'.replace('a', 'b', 2)", "bba"},
        {"'ab'.replace('', '-')", "-a-b-"},
        {"' \\t x '.trim() + '.'", "x."},
        {"'Ä1b'.upperAscii()", "Ä1B"},
        {"['a', 'b'].join(', ')", "a, b"},
        {"'%s %d %.2f %x %b %e'.format(['a', 42, 3.14159, 255, 5, 1500.0])",
         "a 42 3.14 ff 101 1.500000\u202f×\u202f10⁰³"},
        {"'%s'.format([[1, 'a', duration('1h')].map(x, dyn(x))])",
         "[1, \"a\", duration(\"3600s\")]"},
        {"strings.quote('a\\n\"b\"')", "\"a\\n\\\"b\\\"\""},
        {"'abc'.substring(4)", "index out of range: 4"},
        {"'abc'.reverse()", "ERROR: <input>:1:14: found no matching overload for 'reverse' applied "
                            "to 'string.()'\n | 'abc'.reverse()\n | .............^"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(lists)
{
    static const struct expression cases[] = {
        {"[3, 1, 2].isSorted() || ['a', 'b'].isSorted()", "true"},
        {"[1, 2, 3].sum() + [1u].sum() == 7u",
         "ERROR: <input>:1:17: found no matching overload for '_+_' applied to '(int, uint)'\n"
         " | [1, 2, 3].sum() + [1u].sum() == 7u\n | ................^"},
        {"[1.5, 2.5].sum()", "4"},
        {"[duration('1m'), duration('30s')].sum()", "90s"},
        {"[3, 1, 2].min() + [3, 1, 2].max()", "4"},
        {"[1].filter(x, x > 1).min()", "min called on empty list"},
        {"['b', 'a', 'b'].indexOf('b') == 0 && ['b', 'a', 'b'].lastIndexOf('b') == 2", "true"},
        {"[3, 1, 2].sort()", "[1, 2, 3]"},
        {"[1, 2, 1, 3, 2].distinct()", "[1, 2, 3]"},
        {"[[1, 2], [3]].flatten().reverse()", "[3, 2, 1]"},
        {"lists.range(4).slice(1, 3)", "[1, 2]"},
        {"sets.contains([1, 2, 3], [2, 1]) && !sets.equivalent([1], [1, 2]) && "
         "sets.intersects([1], [1, 2])",
         "true"},
        {"[1, 2].first().value() + [1, 2].last().value()", "3"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(patterns)
{
    static const struct expression cases[] = {
        {"'abc123'.matches('[0-9]+$')", "true"},
        {"'abc 123 def 45'.find('[0-9]+')", "123"},
        {"'abc 123 def 45'.findAll('[0-9]+')", "[123, 45]"},
        {"'abc 123 def 45'.findAll('[0-9]+', 1)", "[123]"},
        {"'abc'.find('x')", ""},
        {"'aab'.findAll('a*')", "[aa, ]"},
        {"'a'.find('[')", "error parsing regexp: missing closing ]: `[`"},
        {"'a'.find('x' + '[')", "Illegal regex: error parsing regexp: missing closing ]: `[`"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(urls)
{
    static const struct expression cases[] = {
        {"url('https://user:pass@example.com:8443/a b/c?k=1&k=2&x=%41+b#f').getHost()",
         "example.com:8443"},
        {"url('https://[::1]:80/').getHostname() + ' ' + url('https://[::1]:80/').getPort()",
         "::1 80"},
        {"url('HTTPS://e/a b').getScheme() + url('https://e/a b').getEscapedPath()", "https/a%20b"},
        {"url('https://e/?k=1&k=2&x=%41+b').getQuery()", "{k: [1, 2], x: [A b]}"},
        {"isURL('/path') && !isURL('relative') && !isURL('https://a:b/')", "true"},
        {"url('a')",
         "URL parse error during conversion from string: parse \"a\": invalid URI for request"},
        {"url('https://e/%zz')", "URL parse error during conversion from string: parse "
                                 "\"https://e/%zz\": invalid URL escape \"%zz\""},
        {"url('https://e/') == url('https://e/')", "true"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(quantities)
{
    static const struct expression cases[] = {
        {"quantity('1Gi').isGreaterThan(quantity('1G'))", "true"},
        {"quantity('1.5').asInteger()", "cannot convert value to integer"},
        {"quantity('2k').add(quantity('5')).sub(3).asInteger()", "2002"},
        {"quantity('50m').asApproximateFloat()", "0.05"},
        {"quantity('1500m').isInteger() || isQuantity('1KiB') || isQuantity('')", "false"},
        {"quantity('1').compareTo(quantity('1000m')) == 0 && quantity('1') == quantity('1000m')",
         "true"},
        {"sign(quantity('-1')) + sign(quantity('0'))", "-1"},
        {"quantity('1KK')", "unable to parse quantity's suffix"},
        {"quantity('x')", "quantities must match the regular expression "
                          "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(networks)
{
    static const struct expression cases[] = {
        {"ip('10.0.0.1').family() + ip('2001:DB8::1').family()", "10"},
        {"string(ip('2001:db8:0:0:1:0:0:1'))", "2001:db8::1:0:0:1"},
        {"ip.isCanonical('2001:db8::1') && !ip.isCanonical('2001:DB8::1')", "true"},
        {"ip('127.0.0.1').isLoopback() && ip('fe80::1').isLinkLocalUnicast() && "
         "ip('8.8.8.8').isGlobalUnicast()",
         "true"},
        {"cidr('10.0.0.0/8').containsIP('10.1.2.3') && "
         "!cidr('10.0.0.0/8').containsCIDR('10.0.0.0/7')",
         "true"},
        {"string(cidr('10.1.2.3/8').masked()) + ' ' + string(cidr('10.1.2.3/8').ip())",
         "10.0.0.0/8 10.1.2.3"},
        {"isIP('1.2.3') || isIP('::ffff:1.2.3.4') || isCIDR('1.2.3.4/33')", "false"},
        {"ip('1.2.3.400')", "IP Address \"1.2.3.400\" parse error during conversion from string: "
                            "ParseAddr(\"1.2.3.400\"): IPv4 field has value >255"},
        {"ip('::g')", "IP Address \"::g\" parse error during conversion from string: "
                      "ParseAddr(\"::g\"): each colon-separated field must have at "
                      "least one digit (at \"g\")"},
        {"type(ip('::1')) == net.IP", "true"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(versions)
{
    static const struct expression cases[] = {
        {"semver('1.2.3').isLessThan(semver('1.10.0')) && "
         "semver('1.0.0-rc.1').isLessThan(semver('1.0.0'))",
         "true"},
        {"semver('1.0.0-alpha.2').compareTo(semver('1.0.0-alpha.10'))", "-1"},
        {"semver('v01.2', true).minor()", "2"},
        {"isSemver('1.2') || isSemver('01.2.3')", "false"},
        {"semver('1.x.3')", "Invalid character(s) found in minor number \"x\""},
        {"format.dns1123Label().validate('web').hasValue()", "false"},
        {"format.named('uuid').value().validate('x').value()", "[does not match the UUID format]"},
        {"format.date().validate('2026-02-30').hasValue() && "
         "!format.datetime().validate('2026-02-28T10:00:00Z').hasValue()",
         "true"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

START_TEST(times)
{
    static const struct expression cases[] = {
        {"timestamp('2026-03-29T01:30:00Z').getHours('Europe/Berlin')", "3"},
        {"timestamp('2026-03-29T00:30:00+02:00').getDate()", "28"},
        {"timestamp('2026-03-29T01:30:00Z').getDayOfWeek() + "
         "timestamp('2026-03-29T01:30:00Z').getMonth()",
         "2"},
        {"timestamp('2026-03-29T01:30:00Z').getHours('-02:30')", "23"},
        {"duration('1h30m').getMinutes()", "90"},
        {"duration('1.5s').getMilliseconds()", "1500"},
        {"string(duration('1h30m')) + string(timestamp(0))", "5400s1970-01-01T00:00:00Z"},
        {"timestamp('2026-03-29T01:30:00Z').getHours('Europe/Istanbul')", "4"},
        {"timestamp('2026-03-29T01:30:00Z').getHours('Nowhere')", "unknown time zone Nowhere"},
        {"timestamp('9999-12-31T23:59:59Z') + duration('1s')", "timestamp overflow"},
    };
    check_expressions(cases, ARRAY_LEN(cases), NULL);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("cel libraries");
    TCase *t = tcase_create("libraries");
    tcase_add_test(t, strings);
    tcase_add_test(t, lists);
    tcase_add_test(t, patterns);
    tcase_add_test(t, urls);
    tcase_add_test(t, quantities);
    tcase_add_test(t, networks);
    tcase_add_test(t, versions);
    tcase_add_test(t, times);
    suite_add_tcase(s, t);
    return suite_run(s);
}
