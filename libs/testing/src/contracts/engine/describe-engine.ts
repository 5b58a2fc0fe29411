import { parsePattern } from '@coffer/sdk';
import type { AuthMethodType, EngineType, Operation, PathDeclaration } from '@coffer/sdk';
import { answersOrRefuses } from './answers-or-refuses.ts';
import { openEngine } from './open-engine.ts';
import type { EngineOptions, OpenEngine } from './open-engine.ts';
import { pathFor } from './path-for.ts';
import { RecordingStore } from '../../store/recording-store.ts';
import { unansweredPaths } from './unanswered-paths.ts';
import { undeclaredSpellings } from './undeclared-spellings.ts';
import { undeclaredTwins } from './undeclared-twins.ts';

/** Names of fields that hold what nobody should see: `secret` of such a field is declared, true or false. */
const SOUNDS_SECRET = /(^|_)(password|passphrase|secret|secret_id|private_key|pin)$/;

/** Names that a client may send, and that must be treated as any other. */
const NAMES = ['plain', '__proto__', 'constructor', 'toString', 'ключ-🔑', 'a b', '%2e%2e', 'x'.repeat(300)];

export interface ContractOptions extends EngineOptions {
  /**
   * Writes what there must be before a request can be answered (roles, keys). Names in paths are `plain` first, so that
   * is the one to make; all others are missing.
   */
  readonly prepare?: (engine: OpenEngine) => Promise<void>;
  /**
   * Whether all that `prepare` makes lies in the store: it is then called once, and each test has a copy. What it made
   * in a service outside would be shared.
   */
  readonly preparedOnce?: boolean;
  /** Patterns of the paths that only refuse, whatever the contract asks and `prepare` makes; `any` where all may. */
  readonly unanswered?: readonly string[] | 'any';
}

/**
 * What every secrets engine and auth method promises, whatever it does. An engine's spec calls this beside its own
 * tests:
 *
 * @example
 *     describeEngine('counter', new CounterEngine());
 */
export function describeEngine<E>(name: string, type: EngineType<E>, options: ContractOptions = {}): void {
  const given = type as unknown as EngineType;
  const served = given.forOptions?.(options.options ?? {}) ?? given;

  describe(`${name}, as every engine`, () => {
    describeDeclarations(served);
    const openNew = async (): Promise<OpenEngine> => {
      // As in production, where any handler may run again.
      const engine = await openEngine(given, { quickKeys: true, ...options, conflicts: true });
      await options.prepare?.(engine);
      return engine;
    };
    let first: Promise<OpenEngine> | undefined;
    const open = async (): Promise<OpenEngine> =>
      options.preparedOnce ? (await (first ??= openNew())).copied() : openNew();
    afterAll(async () => (await first)?.close());
    describeLogins(served, open);
    describeAnswers(served.paths, open);

    const { unanswered = [] } = options;
    if (unanswered !== 'any')
      it('answers at every path: `prepare` makes what that needs, and `unanswered` names the others', async () => {
        const engine = await open();
        const found = await unansweredPaths(engine, served.paths);
        await engine.close();
        expect([...found].sort()).toEqual([...unanswered].sort());
      });

    it('answers on another node as on the one that wrote: what it knows lies in the store', async () => {
      const engine = await open();
      const before = await whatIsThere(engine, served.paths);
      const others = [await engine.standby(), await engine.takenOver()];
      for (const other of others) {
        expect(await whatIsThere(other, served.paths)).toEqual(before);
        await other.close();
      }
      await engine.close();
    });

    it('declares which spellings of a name are one, so that policies know it', async () => {
      const store = new RecordingStore();
      const engine = await openEngine(given, { quickKeys: true, ...options, store });
      await options.prepare?.(engine);
      const found = await undeclaredSpellings(served.paths, async (operation, path, data) => {
        await store.settle();
        return store.touchedBy(() => engine.ask(operation, path, data));
      });
      await engine.close();
      expect(found).toEqual([]);
    });

    it('declares which fields set the same, so that policies know it', async () => {
      const engine = await open();
      const found = await undeclaredTwins(engine);
      await engine.close();
      expect(found).toEqual([]);
    });
  });
}

function describeDeclarations(type: EngineType): void {
  it('says what it is', () => {
    expect(type.help.synopsis).not.toBe('');
    expect(type.help.description).not.toBe('');
    expect(type.paths.length).toBeGreaterThan(0);
  });

  describe.each(type.paths.map((path) => [path.pattern, path] as const))('%j', (pattern, path) => {
    it('has a synopsis, operations, and a summary of each', () => {
      expect(path.help.synopsis).not.toBe('');
      const operations = Object.entries(path.operations);
      expect(operations).not.toEqual([]);
      for (const [operation, declared] of operations) expect([operation, declared.summary]).not.toContain('');
    });

    it('declares each parameter of its pattern as a field that a text fits', () => {
      for (const segment of parsePattern(pattern)) {
        if (segment.kind === 'literal') continue;
        expect(Object.keys(path.fields)).toContain(segment.name);
        expect(['name', 'string', 'lower-case-string']).toContain(path.fields[segment.name]?.kind);
      }
    });

    it('describes its fields, and marks those that are secret', () => {
      for (const [field, declared] of Object.entries(path.fields)) {
        expect([field, declared.description]).not.toContain('');
        // Whether a secret is asked for is none itself.
        if (declared.kind === 'bool' || declared.secret === false) continue;
        if (SOUNDS_SECRET.test(field)) expect([field, declared.secret]).toEqual([field, true]);
      }
    });

    it('asks for no token where it gives one out', () => {
      if (path.login) expect(path.unauthenticated).toBe(true);
    });

    it('pages by both of the fields, or by none', () => {
      if (path.operations.list ?? path.operations.scan)
        expect(path.fields.after === undefined).toBe(path.fields.limit === undefined);
    });
  });

  it('names each secret type and each intent once', () => {
    for (const names of [type.secretTypes?.map((each) => each.type), type.intentTypes?.map(({ kind }) => kind)])
      expect(names ?? []).toEqual([...new Set(names)]);
  });
}

/** What is asked of an auth method beside its paths: it is asked before anybody is known, so about anything. */
function describeLogins(type: AuthMethodType, open: () => Promise<OpenEngine>): void {
  const logins = type.paths.filter((path) => path.login);
  if (logins.length === 0) return;

  it('tells alias and role of any login, or that it knows none', async () => {
    const engine = await open();
    const texts: unknown[] = [];
    for (const path of logins)
      for (const name of NAMES)
        for (const value of [undefined, null, '', 7, {}, [], name]) {
          const fields = Object.keys(path.fields);
          const data = Object.assign(Object.create(null) as Record<string, unknown>, {
            ...Object.fromEntries(fields.map((field) => [field, value])),
          });
          const { view } = engine.mount;
          const relative = pathFor(path, name);
          texts.push(
            await engine.withType((own, instance) => own.loginAlias?.(instance, data, relative, view)),
            await engine.withType((own, instance) => own.loginRole?.(instance, data, relative, view)),
          );
        }
    await engine.close();
    expect(texts.filter((text) => text !== undefined && typeof text !== 'string')).toEqual([]);
  });
}

interface Case {
  readonly path: PathDeclaration<unknown>;
  readonly operation: Operation;
}

function describeAnswers(paths: readonly PathDeclaration<unknown>[], open: () => Promise<OpenEngine>): void {
  const cases = paths.flatMap((path) =>
    (Object.keys(path.operations) as Operation[]).map((operation): Case => ({ path, operation })),
  );
  const withEngine = async (body: (engine: OpenEngine) => Promise<void>): Promise<void> => {
    const engine = await open();
    try {
      await body(engine);
    } finally {
      await engine.close();
    }
  };

  describe.each(cases.map((each) => [each.operation, each.path.pattern, each] as const))('%s %j', (_op, _p, each) => {
    const { operation, path } = each;

    it('answers or refuses where no field is sent, and a refusal leaves nothing behind', () =>
      withEngine(async (engine) => {
        await answersOrRefuses(engine, operation, pathFor(path, 'plain'), {});
      }));

    it('takes any name', () =>
      withEngine(async (engine) => {
        for (const name of NAMES) await answersOrRefuses(engine, operation, pathFor(path, name), {});
        expect(({} as Record<string, unknown>).polluted).toBeUndefined();
      }));

    it('takes or refuses any type of value in any field', () =>
      withEngine(async (engine) => {
        const target = pathFor(path, 'plain');
        for (const value of [null, '', 'text', 7, -1, 1.5, true, [], ['a', 1], {}, JSON.parse(PROTO) as unknown])
          for (const field of Object.keys(path.fields))
            await answersOrRefuses(engine, operation, target, { [field]: value });
        await answersOrRefuses(engine, operation, target, JSON.parse(PROTO) as Readonly<Record<string, unknown>>);
        expect(({} as Record<string, unknown>).polluted).toBeUndefined();
      }));
  });

  const lists = cases.filter(({ operation }) => operation === 'list' || operation === 'scan');
  if (lists.length > 0) {
    it.each(lists.map((each) => [each.operation, each.path.pattern, each] as const))(
      'answers %s %j with names, or with nothing',
      (_operation, _pattern, { operation, path }) =>
        withEngine(async (engine) => {
          const response = await answersOrRefuses(engine, operation, pathFor(path, 'plain'), {});
          // a scan of nothing answers with no names, a list of nothing does not answer
          const nothing = operation === 'scan' && Object.keys(response?.data ?? {}).length === 0;
          if (response?.data && !nothing) expect(Array.isArray(response.data.keys)).toBe(true);
        }),
    );
  }
}

/** Which reads that any node serves find something. */
async function whatIsThere(
  engine: OpenEngine,
  paths: readonly PathDeclaration<unknown>[],
): Promise<readonly (readonly [string, string])[]> {
  const found: (readonly [string, string])[] = [];
  for (const path of paths)
    for (const operation of ['read', 'list'] as const) {
      const { runs } = path.operations[operation] ?? { runs: 'active' };
      if (runs === 'active') continue;
      const outcome = await engine.ask(operation, pathFor(path, 'plain')).then(
        (response) => (response ? 'an answer' : 'nothing'),
        (error: unknown) => String(error),
      );
      found.push([`${operation} ${path.pattern}`, outcome]);
    }
  return found;
}

/** As `JSON.parse` makes it: an own property of this name. */
const PROTO = '{"__proto__":{"polluted":true},"constructor":{"prototype":{"polluted":true}}}';
