import type { Command } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { DETAILS_HEADERS } from '../details.ts';
import { UsageError } from '../flags.ts';
import { durationString } from '../go-duration.ts';
import { sendRevocation, syncFlag } from './revocation.ts';

const many = Number.POSITIVE_INFINITY;

const create: Command = {
  name: 'token create',
  synopsis: 'Create a new token',
  usage: '[options]',
  help: 'Creates a new token that can be used for authentication.\n\n    $ vault token create -policy my-policy -policy other-policy',
  http: true,
  output: 'field',
  flags: [
    { name: 'display-name', kind: 'text', value: 'string', help: 'Display name of the token.' },
    {
      name: 'entity-alias',
      kind: 'text',
      value: 'string',
      help: 'Entity alias to associate with the token. Requires -role.',
    },
    {
      name: 'explicit-max-ttl',
      kind: 'duration',
      value: 'duration',
      help: 'Hard limit on the lifetime of the token, including renewals.',
    },
    { name: 'id', kind: 'text', value: 'string', help: 'Value of the token.' },
    {
      name: 'metadata',
      kind: 'map',
      value: 'key=value',
      help: 'Token metadata as key=value; may be given several times.',
    },
    { name: 'no-default-policy', kind: 'bool', help: 'Do not attach the "default" policy.' },
    { name: 'orphan', kind: 'bool', help: 'Create the token without a parent.' },
    {
      name: 'period',
      kind: 'duration',
      value: 'duration',
      help: 'Create a periodic token: each renewal resets its TTL to this period.',
    },
    {
      name: 'policy',
      kind: 'texts',
      completes: 'policy',
      value: 'string',
      help: 'Name of a policy; may be given several times.',
    },
    { name: 'renewable', kind: 'bool', help: 'Whether the token can be renewed. The default is true.' },
    { name: 'role', kind: 'text', value: 'string', help: 'Token role to create the token with.' },
    { name: 'ttl', kind: 'duration', value: 'duration', help: 'Initial TTL of the token.' },
    { name: 'type', kind: 'text', value: 'string', help: 'Type of the token: "service" or "batch".' },
    { name: 'use-limit', kind: 'int', value: 'int', help: 'Maximum number of uses of the token.' },
  ],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const role = flags.text('role') || undefined;
    const duration = (name: string): string => durationString(flags.duration(name) ?? 0n);
    const type = flags.text('type') ?? 'service';
    const policies = flags.texts('policy');
    const metadata = flags.map('metadata');
    const body = {
      ...(flags.text('id') ? { id: flags.text('id') } : {}),
      ...(policies.length > 0 ? { policies } : {}),
      ...(Object.keys(metadata).length > 0 ? { meta: metadata } : {}),
      ttl: duration('ttl'),
      explicit_max_ttl: duration('explicit-max-ttl'),
      period: duration('period'),
      ...(flags.bool('orphan') ? { no_parent: true } : {}),
      ...(flags.bool('no-default-policy') ? { no_default_policy: true } : {}),
      display_name: flags.text('display-name') ?? '',
      num_uses: flags.int('use-limit') ?? 0,
      renewable: type === 'batch' ? false : (flags.boolOr('renewable') ?? true),
      ...(type === '' ? {} : { type }),
      entity_alias: flags.text('entity-alias') ?? '',
    };
    const path = role === undefined ? 'auth/token/create' : `auth/token/create/${role}`;
    const answer = await withErrorPrefix('Error creating token', client.send({ method: 'POST', path, body }));
    return answer ? print.secret(answer) : 0;
  },
};

const lookup: Command = {
  name: 'token lookup',
  synopsis: 'Display information about a token',
  usage: '[options] [TOKEN | ACCESSOR]',
  help: 'Displays information about a token; your own if none is given.\n\n    $ vault token lookup 96ddf4bc-d217-f3ba-f9bd-017055595017',
  http: true,
  output: 'format',
  flags: [
    { name: 'accessor', kind: 'bool', help: 'Treat the argument as an accessor.' },
    { name: 'client-name', kind: 'bool', help: 'Also show the name of the client, such as "worker (AppRole)".' },
  ],
  arguments: { min: 0, max: many },
  async run({ client, flags, args, print }) {
    const value = args[0]?.trim() || undefined;
    const byAccessor = flags.bool('accessor');
    if (byAccessor && args.length !== 1)
      throw new UsageError(
        `${args.length < 1 ? 'Not enough' : 'Too many'} arguments with -accessor (expected 1, got ${String(args.length)})`,
      );
    if (args.length > 1) throw new UsageError(`Too many arguments (expected 0-1, got ${String(args.length)})`);
    const request =
      value === undefined
        ? ({ method: 'GET', path: 'auth/token/lookup-self' } as const)
        : byAccessor
          ? ({ method: 'POST', path: 'auth/token/lookup-accessor', body: { accessor: value } } as const)
          : ({ method: 'POST', path: 'auth/token/lookup', body: { token: value } } as const);
    const headers = flags.bool('client-name') ? DETAILS_HEADERS : {};
    const answer = await withErrorPrefix('Error looking up token', client.send({ ...request, headers }));
    return answer ? print.secret(answer) : 0;
  },
};

const renew: Command = {
  name: 'token renew',
  synopsis: 'Renew a token lease',
  usage: '[options] [TOKEN]',
  help: 'Renews the lease of a token; your own if none is given.\n\n    $ vault token renew -increment=30m 96ddf4bc-d217-f3ba-f9bd-017055595017',
  http: true,
  output: 'format',
  flags: [
    { name: 'accessor', kind: 'bool', help: 'Treat the argument as an accessor.' },
    {
      name: 'increment',
      kind: 'duration',
      value: 'duration',
      help: 'Requested TTL, counted from now.',
      aliases: ['i'],
    },
    { name: 'fail-if-not-fulfilled', kind: 'bool', help: 'Exit with 1 if the new TTL is shorter than -increment.' },
  ],
  arguments: { min: 0, max: 1, text: '1' },
  async run({ client, flags, args, print }) {
    const value = args[0]?.trim() || undefined;
    const increment = flags.seconds('increment');
    const request =
      value === undefined
        ? ({ method: 'PUT', path: 'auth/token/renew-self', body: { increment } } as const)
        : flags.bool('accessor')
          ? ({ method: 'POST', path: 'auth/token/renew-accessor', body: { accessor: value, increment } } as const)
          : ({ method: 'PUT', path: 'auth/token/renew', body: { increment, token: value } } as const);
    const answer = await withErrorPrefix('Error renewing token', client.send(request));
    const ttl = answer?.auth?.lease_duration ?? 0;
    if (flags.bool('fail-if-not-fulfilled') && ttl < increment)
      throw new CommandError(`The token was renewed for ${String(ttl)}s, not for ${String(increment)}s`, 1);
    return answer ? print.secret(answer) : 0;
  },
};

const revoke: Command = {
  name: 'token revoke',
  synopsis: 'Revoke a token and its children',
  usage: '[options] [TOKEN | ACCESSOR]',
  help: 'Revokes a token, its child tokens and their leases. Exits with 2 if a credential may still be valid.\n\n    $ vault token revoke 96ddf4bc-d217-f3ba-f9bd-017055595017',
  http: true,
  flags: [
    { name: 'accessor', kind: 'bool', help: 'Treat the argument as an accessor.' },
    { name: 'self', kind: 'bool', help: 'Revoke your own token.' },
    {
      name: 'mode',
      kind: 'text',
      value: 'string',
      help: 'Revocation mode: "orphan" keeps the child tokens, "path" treats the argument as an auth path prefix.',
    },
    syncFlag,
  ],
  arguments: { min: 0, max: many },
  async run(context) {
    const { flags, args, print } = context;
    const value = args[0]?.trim() ?? '';
    const mode = flags.text('mode') ?? '';
    const [self, byAccessor] = [flags.bool('self'), flags.bool('accessor')];
    const got = `got ${String(args.length)}`;
    if (!['', 'orphan', 'path'].includes(mode)) throw new UsageError(`Invalid mode: ${mode}`);
    if (self && args.length > 0) throw new UsageError(`Too many arguments with -self (expected 0, ${got})`);
    if (!self && args.length > 1) throw new UsageError(`Too many arguments (expected 1 or -self, ${got})`);
    if (!self && args.length < 1) throw new UsageError(`Not enough arguments (expected 1 or -self, ${got})`);
    if (self && byAccessor) throw new UsageError('Cannot use -self with -accessor!');
    if (self && mode !== '') throw new UsageError('Cannot use -self with -mode!');
    if (byAccessor && mode !== '') throw new UsageError(`Cannot use -accessor with -mode=${mode}!`);
    const batch = value.startsWith('hvb.') && { batch: true };
    const request = self
      ? ({ method: 'PUT', path: 'auth/token/revoke-self' } as const)
      : byAccessor
        ? ({ method: 'POST', path: 'auth/token/revoke-accessor', body: { accessor: value } } as const)
        : mode === 'orphan'
          ? ({ method: 'PUT', path: 'auth/token/revoke-orphan', body: { token: value } } as const)
          : mode === 'path'
            ? ({ method: 'PUT', path: `sys/leases/revoke-prefix/${value}` } as const)
            : ({ method: 'PUT', path: 'auth/token/revoke', body: { token: value, ...batch } } as const);
    await sendRevocation(context, 'Error revoking token', request);
    print.line('Success! Revoked token (if it existed)');
    return 0;
  },
};

const capabilities: Command = {
  name: 'token capabilities',
  synopsis: 'Print capabilities of a token on a path',
  usage: '[options] [TOKEN | ACCESSOR] PATH',
  help: 'Prints the capabilities of a token on a path. The default is your own token.\n\n    $ vault token capabilities cubbyhole/foo',
  http: true,
  output: 'format',
  flags: [{ name: 'accessor', kind: 'bool', help: 'Treat the first argument as an accessor.' }],
  completes: ['api-path'],
  arguments: { min: 1, max: 2 },
  async run({ client, flags, args, print }) {
    const [first = '', second] = args;
    const byAccessor = flags.bool('accessor');
    if (byAccessor && second === undefined)
      throw new UsageError('Not enough arguments with -accessor (expected 2, got 1)');
    const own = client.settings.token ?? '';
    const [token, path] = second === undefined || first === '' ? [own, second ?? first] : [first, second];
    const answer = await withErrorPrefix(
      'Error listing capabilities',
      client.send(
        byAccessor
          ? { method: 'POST', path: 'sys/capabilities-accessor', body: { accessor: first, path } }
          : {
              method: 'POST',
              path: token === own ? 'sys/capabilities-self' : 'sys/capabilities',
              body: { path, token },
            },
      ),
    );
    if (!answer?.data) throw new CommandError('Error listing capabilities: data from server response is empty');
    const named = Object.hasOwn(answer.data, path) ? answer.data[path] : undefined;
    const found = Array.isArray(named) && named.length > 0 ? named : answer.data.capabilities;
    if (!Array.isArray(found)) throw new CommandError('No capabilities found', 1);
    const names = found.map(String);
    if (!print.value(names)) print.line(names.sort().join(', '));
    return 0;
  },
};

export const tokenCommands: readonly Command[] = [create, lookup, renew, revoke, capabilities];
