import { applied, countMistake, isOfType, typeAt } from '../functions/call.ts';
import type { Command, Operand, Pipeline } from '../parse/tree.ts';
import { TemplateError } from '../template-error.ts';
import { GoStruct, MissingValue, TypedNil, isMap, isTrue, keyTypeOf, missingIn, typeOf, zeroOf } from '../value.ts';
import type { GoMap, ParameterType, TemplateFunction, Value } from '../value.ts';
import type { Run, Scope } from './run.ts';

/** The arguments of a call: those that stand behind it, and the value that comes through the pipeline. */
interface Given {
  readonly operands: readonly Operand[];
  /** A list of one value, or of none. */
  readonly piped: readonly Value[];
}

const NOTHING: Given = { operands: [], piped: [] };

/** @throws TemplateError if the value is that of a missing key */
function requirePresent(value: Value, at: Pick<Operand, 'at' | 'end'>, run: Run): void {
  if (!(value instanceof MissingValue)) return;
  const key = value.key === undefined ? 'such key' : `key ${JSON.stringify(value.key)}`;
  run.fail(`the map has no ${key} (${run.rejectsMissing?.advice ?? ''})`, at);
}

/** @throws TemplateError if the value is that of a missing key, or is null where missing keys are rejected */
export function requirePrintable(value: Value, at: Pick<Operand, 'at' | 'end'>, run: Run): void {
  requirePresent(value, at, run);
  if (run.rejectsMissing && (value === undefined || value === null))
    run.fail(`the value is null (${run.rejectsMissing.advice})`, at);
}

/** The value of a pipeline; its variables are set. @throws TemplateError */
export function pipelineValue(pipeline: Pipeline, dot: Value, scope: Scope, run: Run): Value {
  let piped: readonly Value[] = [];
  for (const command of pipeline.commands) piped = [commandValue(command, piped, dot, scope, run) ?? undefined];
  const [value] = piped;
  for (const name of pipeline.variables) {
    if (!pipeline.assigns) {
      scope.variables.push({ name, value });
      continue;
    }
    const variable = scope.variables.findLast((one) => one.name === name);
    if (!variable) run.fail(`undefined variable: ${name}`, pipeline);
    else variable.value = value;
  }
  return value;
}

function commandValue(command: Command, piped: readonly Value[], dot: Value, scope: Scope, run: Run): Value {
  const [first, ...operands] = command.operands;
  const given = { operands, piped };
  const mayBeCalled = first.kind === 'field' || first.kind === 'chain' || first.kind === 'function';
  if (mayBeCalled || (first.kind === 'variable' && first.names.length > 0))
    return operandValue(first, dot, scope, run, given);
  if (operands.length > 0 || piped.length > 0) run.fail("can't give argument to non-function", first);
  if (first.kind === 'nil') run.fail('nil is not a command', first);
  return operandValue(first, dot, scope, run);
}

function operandValue(operand: Operand, dot: Value, scope: Scope, run: Run, given: Given = NOTHING): Value {
  switch (operand.kind) {
    case 'text':
    case 'bool':
      return operand.value;
    case 'number':
      return operand.value.ideal ?? run.fail('the number overflows int', operand);
    case 'nil':
      return null;
    case 'dot':
      return dot;
    case 'pipeline':
      return pipelineValue(operand.pipeline, dot, scope, run);
    case 'function':
      return functionValue(operand, dot, scope, run, given);
    case 'field':
      return fieldsOf(dot, operand, { dot, scope, run, given });
    case 'chain':
      return fieldsOf(operandValue(operand.of, dot, scope, run), operand, { dot, scope, run, given });
    case 'variable': {
      const variable = scope.variables.findLast(({ name }) => name === operand.name);
      // It was read in a branch that was not taken.
      if (!variable) return run.fail(`undefined variable: ${operand.name}`, operand);
      return fieldsOf(variable.value, operand, { dot, scope, run, given });
    }
  }
}

/** What a call needs beside its function. */
interface Site {
  readonly dot: Value;
  readonly scope: Scope;
  readonly run: Run;
  readonly given: Given;
}

function fieldsOf(value: Value, operand: Operand & { readonly names: readonly string[] }, site: Site): Value {
  const { rejectsMissing, missingKey } = site.run;
  // In Go, `(.a).b` and `$a.b` have no value if `a` has none, whereas `.a.b` fails.
  const hasNoFields = value === undefined || value instanceof MissingValue;
  if (rejectsMissing && missingKey !== 'error' && hasNoFields && operand.names.length > 0)
    return value ?? new MissingValue(operand.names[0]);
  return operand.names.reduce<Value>(
    (receiver, name, at) =>
      fieldOf(receiver, name, operand, at === operand.names.length - 1 ? site : { ...site, given: NOTHING }),
    value,
  );
}

function fieldOf(receiver: Value, name: string, operand: Operand, site: Site): Value {
  const { run, given } = site;
  if (receiver === undefined) {
    if (run.missingKey === 'error') run.fail(`nil data; no entry for key ${JSON.stringify(name)}`, operand);
    return undefined;
  }
  if (receiver === null) return run.fail(`nil pointer evaluating interface {}.${name}`, operand);
  const method = typeof receiver === 'object' && 'methods' in receiver ? receiver.methods.get(name) : undefined;
  if (method) return call(name, method, operand, site);
  if (receiver instanceof TypedNil) return run.fail(`nil pointer evaluating ${receiver.type}.${name}`, operand);
  const hasArguments = given.operands.length > 0 || given.piped.length > 0;
  if (receiver instanceof GoStruct) {
    if (receiver.fields.has(name)) {
      if (hasArguments) run.fail(`${name} has arguments but cannot be invoked as function`, operand);
      return receiver.fields.get(name);
    }
  } else if (isMap(receiver) && keyTypeOf(receiver) === 'string') {
    if (hasArguments) run.fail(`${name} is not a method but has arguments`, operand);
    return receiver.has(name) ? receiver.get(name) : missing(receiver, name, operand, run);
  }
  return run.fail(
    receiver instanceof GoStruct
      ? `there is no .${name}, only ${membersOf(receiver)}`
      : `can't evaluate field ${name} in type ${typeOf(receiver)}`,
    operand,
  );
}

function missing(map: GoMap, name: string, operand: Operand, run: Run): Value {
  if (run.missingKey === 'error') run.fail(`map has no entry for key ${JSON.stringify(name)}`, operand);
  if (run.rejectsMissing) return missingIn(map, name);
  return run.missingKey === 'zero' ? zeroOf(map) : undefined;
}

const membersOf = ({ fields, methods }: GoStruct): string =>
  [...fields.keys(), ...methods.keys()].map((name) => `.${name}`).join(', ');

function functionValue(
  operand: Extract<Operand, { readonly kind: 'function' }>,
  dot: Value,
  scope: Scope,
  run: Run,
  given: Given,
): Value {
  const { name } = operand;
  const site = { dot, scope, run, given };
  if (name === 'and' || name === 'or') return shortCircuit(name, operand, site);
  const declared = run.functions.get(name);
  return declared ? call(name, declared, operand, site) : run.fail(`"${name}" is not a defined function`, operand);
}

/** `and` and `or` stop at the first value that decides. */
function shortCircuit(name: 'and' | 'or', operand: Operand, site: Site): Value {
  const { operands, piped } = site.given;
  if (operands.length + piped.length === 0)
    site.run.fail(`wrong number of args for ${name}: want at least 1 got 0`, operand);
  let value: Value;
  for (const argument of operands) {
    value = argumentValue(argument, 'any', site);
    if (isTrue(value) === (name === 'or')) return value;
  }
  return piped.length > 0 ? piped[0] : value;
}

const withoutMissing = (value: Value): Value => (value instanceof MissingValue ? null : value);

function call(name: string, declared: TemplateFunction, operand: Operand, site: Site): Value {
  const { given, run } = site;
  const mistake = countMistake(declared, given.operands.length + given.piped.length);
  if (mistake !== undefined) run.fail(`wrong number of args for ${name}: ${mistake}`, operand);
  const values = given.operands.map((argument, at) => argumentValue(argument, typeAt(declared, at), site));
  for (const piped of given.piped) values.push(fitting(piped, typeAt(declared, values.length), operand, run));
  const absent = values.find((value) => value instanceof MissingValue);
  if (!declared.acceptsMissing) requirePresent(absent, operand, run);
  if (run.rejectsMissing?.printers.has(name)) for (const value of values) requirePrintable(value, operand, run);
  run.budget.spend(values.reduce<number>((sum, value) => sum + (typeof value === 'string' ? value.length : 1), 0));
  try {
    const result = applied(declared, absent ? values.map(withoutMissing) : values);
    // A choice among missing keys is missing too.
    return absent ? (result ?? absent) : result;
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    return run.fail(`error calling ${name}: ${error.reason}`, operand, error);
  }
}

/** Constants become what is asked for; of other values the type must fit. */
function argumentValue(operand: Operand, type: ParameterType, site: Site): Value {
  const { dot, scope, run } = site;
  const isAny = type === 'any';
  if (operand.kind === 'number' && !isAny) {
    const { int, float } = operand.value;
    if (type === 'int' && int !== undefined) return int;
    if (type === 'float64' && float !== undefined) return float;
    return run.fail(`expected ${type}; found a number`, operand);
  }
  if (operand.kind === 'nil') {
    return isAny ? null : (emptyOf(type) ?? run.fail(`cannot assign nil to ${type}`, operand));
  }
  return fitting(operandValue(operand, dot, scope, run), type, operand, run);
}

/** To a function, a list or a map that is nil is an empty one. */
const emptyOf = (type: ParameterType): Value =>
  type === '[]interface {}' ? [] : type === 'map[string]interface {}' ? new Map() : undefined;

function fitting(value: Value, type: ParameterType, operand: Operand, run: Run): Value {
  if (isOfType(value, type)) return value;
  requirePresent(value, operand, run);
  if (value === undefined) return emptyOf(type) ?? run.fail(`invalid value; expected ${type}`, operand);
  const found = value === null ? 'interface {}' : typeOf(value);
  return run.fail(`wrong type for value; expected ${type}; got ${found}`, operand);
}
