/* Runs the server's checks of parameters on a logged request. No handler runs. */
import { ParameterError, RequestError, coerceFields, fieldNamed, ignoredProtectionError } from '@coffer/sdk';
import type {
  Field,
  Fields,
  JsonObject,
  Operation,
  OperationDeclaration,
  ParameterFault,
  ReadableView,
} from '@coffer/sdk';
import {
  FALLING_NUMBERS,
  NUMBERS,
  TURNED_OFF,
  WORDS,
  hasHiddenMember,
  isHidden,
  withStandIns,
} from './hidden-values.ts';
import type { StandIn } from './hidden-values.ts';
import type { CheckedRoute } from './logged-routes.ts';

/** The parameters of a logged request. `hidden-values.ts` describes their values. */
export interface LoggedParameters {
  readonly operation: Operation;
  readonly data: JsonObject;
  /** Of a write, which does not read its query string. */
  readonly query: JsonObject;
}

export interface ParameterVerdict {
  /** The mount and the pattern of the path. */
  readonly route: string;
  /** The faults for which the request would be rejected, each with its remedy. */
  readonly rejected: readonly string[];
  /** What may stop the client, and cannot be decided from the log. */
  readonly unknown: readonly string[];
  /** The fields whose hidden values were not checked. Secrets and the client's own data are left out. */
  readonly hidden: readonly string[];
}

/** A logged request on one route. */
interface Trial extends LoggedParameters, CheckedRoute {
  readonly declared: OperationDeclaration<never, Fields>;
  readonly view: ReadableView | undefined;
}

/** What the checks find with one kind of made-up values. */
interface Outcome {
  readonly faults: readonly ParameterFault[];
  readonly doubt: string | undefined;
}

const UNLESS_HARMLESS = ' (unless its value is empty, zero or false, or the limit holds anyway)';

/** A field that is declared `rejected` is a fault with any value, so it gets a valid one. */
function validValue(field: Field<unknown>): unknown {
  if (field.kind === 'bool') return field.default !== true;
  return field.kind === 'map' || field.kind === 'key-values' ? { key: NUMBERS(0) } : NUMBERS(0);
}

/** The parameters that can be typed. A made-up value is not checked as if it had been sent. */
function typableData({ path, data }: Trial): JsonObject {
  const entries = Object.entries(data).flatMap(([name, value]): (readonly [string, unknown])[] => {
    if (!isHidden(value)) return [[name, value]];
    const field = fieldNamed(path.fields, name);
    return field?.rejected === undefined ? [] : [[name, validValue(field)]];
  });
  return Object.fromEntries(entries);
}

/** By their declared names. */
function hiddenFields({ path, data, captures }: Trial): readonly (readonly [string, Field<unknown>])[] {
  return Object.entries(path.fields).filter(
    ([name, { aliases = [] }]) =>
      !Object.hasOwn(captures, name) &&
      [name, ...aliases].some((one) => Object.hasOwn(data, one) && isHidden(data[one])),
  );
}

function faultsOf(error: unknown): readonly ParameterFault[] {
  if (error instanceof ParameterError) return error.faults;
  if (!(error instanceof RequestError) || error.status !== 400) throw error;
  return [{ field: '', remedy: error.message, message: error.message }];
}

async function outcomeWith(trial: Trial, standIn: StandIn): Promise<Outcome> {
  const { path, captures, operation, isPlugin, mount, declared, view, system } = trial;
  const data = withStandIns(trial.data, standIn);
  const hasQuery = Object.keys(trial.query).length > 0;
  const ignored = hasQuery ? ({ place: 'query string', data: withStandIns(trial.query, standIn) } as const) : undefined;
  const faults = ignoredProtectionError(path, captures, { operation, data, ignored }, isPlugin, mount)?.faults ?? [];
  try {
    const { values } = coerceFields(path.fields, captures, typableData(trial), true);
    const hidden = new Set(hiddenFields(trial).map(([name]) => name));
    const doubt = isPlugin ? undefined : await declared.checkLogged?.(values, { data, hidden, view, system });
    return { faults, doubt };
  } catch (error) {
    return { faults: [...faultsOf(error), ...faults], doubt: undefined };
  }
}

/** Whether the checks of parameters look at the value. A map without declared members holds the client's own data. */
const isChecked = ({ secret, kind, members, knownOptions }: Field<unknown>): boolean =>
  secret !== true && (!['map', 'key-values', 'slice', 'any'].includes(kind) || (members ?? knownOptions) !== undefined);

function firstOfEachField(faults: readonly ParameterFault[]): readonly ParameterFault[] {
  const byField = Map.groupBy(faults, ({ field, message }) => field || message);
  return [...byField.values()].flatMap((same) => same.slice(0, 1));
}

function limitingObjectsOf({ path, mount }: Trial): string | undefined {
  if (path.login) return "the login's role or user";
  return path.limitedBy?.map((pattern) => mount.prefix + pattern).join(' or ');
}

async function verdictOf(trial: Trial): Promise<ParameterVerdict> {
  const { path, mount, data, query } = trial;
  const usual = await outcomeWith(trial, NUMBERS);
  const tryWith = async (standIn: StandIn): Promise<readonly ParameterFault[]> =>
    isHidden([data, query]) ? (await outcomeWith(trial, standIn)).faults : usual.faults;
  const [falling, turnedOff] = [await tryWith(FALLING_NUMBERS), await tryWith(TURNED_OFF)];
  const withSetValues = [usual.faults, falling, usual.faults.length > 0 ? await tryWith(WORDS) : []];
  const rejected: string[] = [];
  const unknown = usual.doubt === undefined ? [] : [usual.doubt];
  for (const { field, message, isHarmless } of firstOfEachField([...usual.faults, ...falling, ...turnedOff])) {
    const isAgreed = withSetValues.every((faults) => faults.some((fault) => fault.message === message));
    const limiting = isHarmless && limitingObjectsOf(trial);
    if (!isAgreed) unknown.push(`${message} (with some of the values that the log may hide)`);
    else if (limiting) unknown.push(`${message} (unless it repeats the limit of ${limiting})`);
    else rejected.push(isHarmless || hasHiddenMember([data, query], field) ? message + UNLESS_HARMLESS : message);
  }
  const hidden = hiddenFields(trial).flatMap(([name, field]) => (isChecked(field) ? [name] : []));
  return { route: mount.prefix + path.pattern, rejected, unknown, hidden };
}

/**
 * Checks a request on each route that it may have taken.
 *
 * @param viewOf reads the storage of a mount
 * @returns undefined if no route has the operation
 */
export async function checkParameters(
  parameters: LoggedParameters,
  routes: readonly CheckedRoute[],
  viewOf: (storagePrefix: string) => ReadableView,
): Promise<ParameterVerdict | undefined> {
  const verdicts: ParameterVerdict[] = [];
  for (const route of routes) {
    const { path, storagePrefix } = route;
    const declared = path.operations[parameters.operation === 'create' ? 'update' : parameters.operation];
    if (!declared) continue;
    // Vault logs a body that is no JSON under names of its own.
    const data = path.rawBody || path.streamedBody ? parameters.query : parameters.data;
    const query = data === parameters.query ? {} : parameters.query;
    const view = storagePrefix === undefined ? undefined : viewOf(storagePrefix);
    verdicts.push(await verdictOf({ ...parameters, ...route, data, query, declared, view }));
  }
  const last = verdicts.at(-1);
  if (!last || verdicts.length === 1) return last;
  const all = new Set(verdicts.flatMap(({ rejected }) => rejected));
  const rejected = [...all].filter((text) => verdicts.every((verdict) => verdict.rejected.includes(text)));
  const disputed = [...all.difference(new Set(rejected))].map((text) => `${text} (with some versions of the mount)`);
  return { ...last, rejected, unknown: [...new Set(verdicts.flatMap(({ unknown }) => unknown)), ...disputed] };
}
