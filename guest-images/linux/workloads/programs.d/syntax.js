// Parses the parser acorn with itself, analyzes the syntax tree, and passes it through JSON.
const fs = require('fs');
const acorn = require('/usr/share/nodejs/acorn');

function* children(node) {
  for (const value of Object.values(node)) {
    yield* [value].flat().filter(child => typeof child?.type === 'string');
  }
}

function visit(node, owner, uses) {
  if (node.type === 'Identifier') uses.set(node.name, (uses.get(node.name) ?? new Set()).add(owner));
  for (const child of children(node)) visit(child, /Function/.test(node.type) ? node.start : owner, uses);
  return uses;
}

const source = fs.readFileSync(require.resolve('/usr/share/nodejs/acorn'), 'utf8');
for (let round = 0; round < 3; round++) {
  const renamed = source.replace(/\bnode\b/g, `node${round}`);
  const tree = JSON.parse(JSON.stringify(acorn.parse(renamed, {ecmaVersion: 2022})));
  const uses = [...visit(tree, 0, new Map())].sort(([a, x], [b, y]) => y.size - x.size || (a < b ? -1 : 1));
  console.log(uses.map(([name, owners]) => `${name} ${owners.size}`).join('\n'));
}
