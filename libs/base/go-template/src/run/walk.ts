import type { Branches, Node, Pipeline } from '../parse/tree.ts';
import { GoIterator, MissingValue, SizedInt, isList, isMap, isTrue, sortedEntries, typeOf } from '../value.ts';
import type { GoList, Value } from '../value.ts';
import { printed } from '../format/print.ts';
import { pipelineValue, requirePrintable } from './evaluate.ts';
import type { Run, Scope } from './run.ts';

/** Templates that call templates: Go allows 100,000, which no stack of JavaScript holds. */
const DEPTH_MAX = 500;

/** Why a list of nodes was left before its end. */
type Left = 'break' | 'continue' | undefined;

/** Writes what the nodes of a template make of a value. @throws TemplateError */
export function walk(nodes: readonly Node[], dot: Value, scope: Scope, run: Run): Left {
  for (const node of nodes) {
    const left = step(node, dot, scope, run);
    if (left) return left;
  }
  return undefined;
}

function step(node: Node, dot: Value, scope: Scope, run: Run): Left {
  switch (node.kind) {
    case 'text':
      run.write(node.text);
      return undefined;
    case 'action': {
      const value = pipelineValue(node.pipeline, dot, scope, run);
      if (node.pipeline.variables.length === 0) {
        requirePrintable(value, node.pipeline, run);
        const text = value === undefined || value === null ? '<no value>' : printed([value]);
        run.budget.spend(text.length);
        run.write(text);
      }
      return undefined;
    }
    case 'break':
    case 'continue':
      return node.kind;
    case 'if':
    case 'with': {
      const outer = scope.variables.length;
      const value = pipelineValue(node.pipeline, dot, scope, run);
      const isChosen = isTrue(value);
      const inner = isChosen && node.kind === 'with' ? value : dot;
      const left = walk(isChosen ? node.body : node.otherwise, inner, scope, run);
      scope.variables.length = outer;
      return left;
    }
    case 'range':
      return range(node, dot, scope, run);
    case 'template': {
      const nodes = run.templates.get(node.name);
      if (!nodes) return run.fail(`template ${JSON.stringify(node.name)} not defined`, node);
      if (scope.depth >= DEPTH_MAX) return run.fail(`exceeded maximum template depth (${String(DEPTH_MAX)})`, node);
      const value = node.pipeline ? pipelineValue(node.pipeline, dot, scope, run) : undefined;
      run.budget.spend(1);
      walk(nodes, value, { variables: [{ name: '$', value }], depth: scope.depth + 1 }, run);
      return undefined;
    }
  }
}

function range(node: Branches, dot: Value, scope: Scope, run: Run): Left {
  const outer = scope.variables.length;
  const value = pipelineValue(node.pipeline, dot, scope, run);
  const inner = scope.variables.length;
  let isEmpty = true;
  for (const [index, element] of turns(value, node, run)) {
    isEmpty = false;
    run.budget.spend(1);
    setVariables(node.pipeline, index, element, scope, run);
    const left = walk(node.body, element, scope, run);
    scope.variables.length = inner;
    if (left === 'break') break;
  }
  const left = isEmpty ? walk(node.otherwise, dot, scope, run) : undefined;
  scope.variables.length = outer;
  return left;
}

/** Errors name types, where Go shows the value: it may be a secret. */
function* turns(value: Value, node: Branches, run: Run): Iterable<readonly [Value, Value]> {
  if (value === undefined || value === null || value instanceof MissingValue) return;
  if (isList(value)) for (const [index, element] of value.entries()) yield [BigInt(index), element];
  else if (isMap(value)) yield* sortedEntries(value);
  else {
    const iterator =
      iteratorOf(value) ?? run.fail(`range can't iterate over a value of type ${typeOf(value)}`, node.pipeline);
    const hasTwo = node.pipeline.variables.length > 1;
    if (hasTwo && iterator.width === 1)
      run.fail(`can't use a value of type ${iterator.type} to iterate over more than one variable`, node.pipeline);
    for (const [first, second] of iterator.turns) yield hasTwo ? [first, second] : [undefined, first];
  }
}

function iteratorOf(value: Value): GoIterator | undefined {
  if (value instanceof GoIterator) return value;
  return typeof value === 'bigint' || value instanceof SizedInt
    ? new GoIterator(typeOf(value), 1, counted(value))
    : undefined;
}

/** From 0 up, in the type of the end. */
function* counted(end: bigint | SizedInt): Iterable<GoList> {
  const isPlain = typeof end === 'bigint';
  for (let at = 0n; at < (isPlain ? end : end.value); at++) yield [isPlain ? at : new SizedInt(end.type, at)];
}

/** One variable is the element; of two, the first is the index. */
function setVariables({ variables, assigns }: Pipeline, index: Value, element: Value, scope: Scope, run: Run): void {
  const values = variables.length > 1 ? [index, element] : [element];
  for (const [at, name] of variables.entries()) {
    const { variables: all } = scope;
    const place = assigns
      ? all.findLast((variable) => variable.name === name)
      : all[all.length - variables.length + at];
    if (place) place.value = values[at];
    else run.fail(`undefined variable: ${name}`, { at: 0, end: 0 });
  }
}
