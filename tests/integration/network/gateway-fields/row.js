// The rows of the tables of cases. A case runs twice: first without its field's value, then with it.
//
// FIELD is a path under spec, which leads through the first element of each list. In VALUE and `given`, $id stands for the name of the
// case's objects and $ns for their namespace. BEFORE and AFTER are one or more expressions, each of which must match a whole line of
// what probe.js observes; one that begins with "!" must match no line. Options:
//   given     other fields that are set in both runs; the prefix "route:" selects the route in the table of another kind
//   request   see probe.js
//   backends  in place of the table's kinds of backend
//   label     marks a further case for one special value, which does not count as the field's case
//   protocols 'any' if a backend may be reached with another protocol than its kind has
//   path      where VALUE is put, if not at FIELD
//   routeKind the route's kind in the table of another kind, if not HTTPRoute
//   far       puts the route into the namespace $ns-far
/* global module */
const effect = (field, value, before, after, options) => ({ field, value, before: [before].flat(), after: [after].flat(), ...options });

// AFTER must include the condition that reports it.
const unsupported = (...row) => ({ ...effect(...row), isUnsupported: true });

// The specification gives the field no effect on requests. It must be accepted.
const descriptive = (field, value, result) => ({ ...effect(field, value, result, result), isDescriptive: true });

// Adds fields to the `given` of rows, and a prefix to their fields.
const under = (prefix, given, rows) => rows.map((row) => ({
  ...row,
  field: prefix + row.field,
  given: { ...given, ...Object.fromEntries(Object.entries(row.given || {}).map(([path, value]) => [prefix + path, value])) },
}));

// The condition of an object that is served without something.
const ignored = (kind, what) => `${kind} Accepted=True/UnsupportedField .*${what}.*`;

module.exports = { effect, unsupported, descriptive, under, ignored };
