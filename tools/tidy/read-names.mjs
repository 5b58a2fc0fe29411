/**
 * Names of properties that production code reads: `x.name`, `x['name']`, `const { name } = x`. Reads by tests do not count. Nor does
 * a copy (`name: x.name`) within the packages that declare the types: an option that is only copied there has no effect.
 *
 * Names are compared, not types. An unread member goes unnoticed when another type has a member of the same name that is read. In
 * return nothing is reported by mistake, and the whole workspace takes about two seconds.
 */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import ts from 'typescript';

const root = join(import.meta.dirname, '../..');

const isTest = (path) => /\.(spec|fixture)\.ts$|^libs\/testing\//.test(path);

/** Packages whose types are promises: to engines, and between core services. */
const isPromise = (path) => /^libs\/(sdk\/sdk|core\/api)\//.test(path);

/** Whether a read is the value of a property of the same name, as in `{ ttl: role.ttl }`. */
function isCopied(node, name) {
  return ts.isPropertyAssignment(node.parent) && node.parent.initializer === node && node.parent.name.text === name;
}

function isAssigned(node) {
  const { parent } = node;
  return (
    ts.isBinaryExpression(parent) && parent.operatorToken.kind === ts.SyntaxKind.EqualsToken && parent.left === node
  );
}

function nameRead(node, copiesCount) {
  if (ts.isPropertyAccessExpression(node) && !isAssigned(node))
    return copiesCount || !isCopied(node, node.name.text) ? node.name.text : undefined;
  if (ts.isElementAccessExpression(node) && ts.isStringLiteral(node.argumentExpression))
    return node.argumentExpression.text;
  if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) return (node.propertyName ?? node.name).text;
  return undefined;
}

function collect(node, found, copiesCount) {
  const name = nameRead(node, copiesCount);
  if (name !== undefined) found.read.add(name);
  const spread = ts.isSpreadAssignment(node) && (node.expression.name ?? node.expression).text;
  if (spread) found.spread.add(spread);
  ts.forEachChild(node, (child) => collect(child, found, copiesCount));
}

/** @returns {{read: Set<string>, spread: Set<string>}} names that are read, and names of objects that are read by `{ ...name }` */
export function readNames() {
  const found = { read: new Set(), spread: new Set() };
  const paths = ts.sys.readDirectory(root, ['.ts'], ['**/node_modules', '**/dist'], ['libs', 'apps']);
  for (const path of paths.map((each) => relative(root, each))) {
    if (isTest(path)) continue;
    const text = readFileSync(join(root, path), 'utf8');
    collect(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true), found, !isPromise(path));
  }
  return found;
}
