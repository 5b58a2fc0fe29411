import { readStepUpMethods } from '../client/step-up-methods.ts';
import type { ReadOptional, StepUpMethods } from '../client/step-up-methods.ts';
import { policyMfaMethods } from '../policy-mfa-methods.ts';
import { readMessage } from '../source/message.ts';
import type { Entries } from './entries.ts';
import type { Found, Left } from './found.ts';
import { methodMessage } from './mfa-messages.ts';
import type { Moved } from './moved.ts';
import { factorMethods } from './second-factors.ts';

type Data = Readonly<Record<string, unknown>>;

/** The step-up MFA of one namespace. */
export interface SourceStepUp {
  /** Undefined unless the source is running: their storage format is not known. */
  readonly methods: StepUpMethods | undefined;
  /** Methods that its policies name, and that were found neither in it nor in an ancestor. */
  readonly missing: readonly string[];
  readonly loginMethodNames: readonly string[];
}

const USER = ['mount_accessor', 'username_format'];
const FIELDS: Readonly<Record<string, readonly [settings: readonly string[], credentials: readonly string[]]>> = {
  totp: [['issuer', 'period', 'key_size', 'qr_size', 'algorithm', 'digits', 'skew', 'max_validation_attempts'], []],
  duo: [
    [...USER, 'api_hostname', 'push_info', 'use_passcode'],
    ['integration_key', 'secret_key'],
  ],
  okta: [[...USER, 'org_name', 'base_url', 'production', 'primary_email'], ['api_token']],
  pingid: [USER, ['settings_file_base64']],
};

/** @param spaces ancestors first @returns by namespace path @throws SourceError */
export async function readStepUp(
  spaces: readonly { readonly path: string; readonly entries: Entries }[],
  read: ReadOptional | undefined,
): Promise<ReadonlyMap<string, SourceStepUp>> {
  const uses: { readonly path: string; readonly name: string }[] = [];
  for (const { path, entries } of spaces)
    for await (const [, { Raw: text }] of entries.each<{ readonly Raw: string }>('sys/policy/'))
      uses.push(...policyMfaMethods(text).map((name) => ({ path, name })));
  const found = new Map<string, SourceStepUp>();
  const resolved = new Set<(typeof uses)[number]>();
  for (const { path, entries } of spaces) {
    const below = uses.filter((use) => use.path.startsWith(path));
    const named = below.map(({ name }) => name);
    const methods = read && (await readStepUpMethods(read, path, named));
    for (const use of below) if (methods?.has(use.name)) resolved.add(use);
    const missing = new Set(below.filter((use) => use.path === path && !resolved.has(use)).map(({ name }) => name));
    const loginMethodNames = await Array.fromAsync(
      path === '' && methods?.size ? entries.keys(factorMethods.prefix) : [],
      async (key) => readMessage(methodMessage, (await entries.bytes(key)) ?? new Uint8Array()).name,
    );
    found.set(path, { methods, missing: [...missing], loginMethodNames });
  }
  return found;
}

const notImported = (name: string, cause: string): Left => ({
  left: `step-up MFA method "${name}"`,
  why: `${cause}. Rules that name it deny their paths unless Coffer has it`,
  remedy: 'create it at sys/mfa/method',
});

/** Vault Enterprise's `sys/mfa/method`. It follows the auth methods, which push methods name. */
export function* stepUpMethods({ methods, missing, loginMethodNames }: SourceStepUp, moved: Moved): Generator<Found> {
  const cause = methods ? 'the source does not return it' : 'it can be read only from a running server';
  for (const name of missing) yield notImported(name, cause);
  for (const [name, method] of methods ?? []) {
    if (!method) yield notImported(name, cause);
    else if (!loginMethodNames.includes(name)) yield* methodOf(name, method, moved);
    else
      yield {
        left: `step-up MFA method "${name}"`,
        why: 'a login MFA method has the same name, and rules that name it use that method in Coffer',
        remedy: 'rename the login MFA method in the source, and import again',
      };
  }
}

function* methodOf(name: string, method: Data, moved: Moved): Generator<Found> {
  const [type, accessor] = [String(method.type), String(method.mount_accessor)];
  const [settings, credentials] = FIELDS[type] ?? [[], []];
  const hidden = credentials.filter((field) => !method[field]);
  if (hidden.length > 0) return yield notImported(name, `the source does not return its ${hidden.join(' and ')}`);
  if (type !== 'totp' && !moved.hasMount(accessor)) return yield notImported(name, 'its auth method is not imported');
  const values: Data = { push_info: method.pushinfo, ...method, mount_accessor: moved.idOf(accessor) };
  yield {
    what: 'step-up MFA methods',
    path: `sys/mfa/method/${type}/${name}`,
    body: Object.fromEntries([...settings, ...credentials].map((field) => [field, values[field]])),
    // Deleting it would delete the enrollments made in Coffer.
    replace: 'overwrite',
  };
  if (type === 'totp')
    yield {
      left: `TOTP enrollments of the step-up MFA method "${name}"`,
      why: 'the source does not return them, so its users are denied the paths that require it',
      remedy: `enroll them at sys/mfa/method/totp/${name}/admin-generate`,
    };
}
