// missing.js FIELDS: prints the fields of that list that lack a case for a kind of backend, and the cases whose field is not listed.
const fs = require('fs');
const { cases, tables } = require('./cases');

const fields = [];
let listedKind;
for (const line of fs.readFileSync(process.argv[2], 'utf8').split('\n')) {
  if (line.startsWith(' ')) fields.push({ kind: listedKind, path: line.trim() });
  else listedKind = line;
}

// A report that a field is unsupported also holds for the fields inside it. An effect must be shown for each of them.
const covers = (c, { kind, path }) => c.kind === kind && (c.field === path || (c.isUnsupported && path.startsWith(`${c.field}.`)));

for (const field of fields) {
  for (const backend of tables[field.kind].backends) {
    const hasCase = cases.some((c) => covers(c, field) && !c.label && c.backend === backend);
    if (!hasCase) console.log(`no case: ${field.kind} ${field.path}, ${backend}`);
  }
}
for (const c of cases) {
  if (!fields.some(({ kind, path }) => kind === c.kind && `${path}.`.startsWith(`${c.field}.`))) console.log(`no such field: ${c.name}`);
}
