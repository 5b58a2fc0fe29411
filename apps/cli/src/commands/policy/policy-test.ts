import { foldName } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { orMissing } from '../generic.ts';
import { PERIOD_FLAGS, hasPeriod } from '../usage-report.ts';
import { tryPolicyFile } from './policy-trial.ts';

/** Of the token that stands for the policy: it is asked about at once, and stored nowhere. */
const TOKEN_TTL = '1m';

/**
 * Asks the server, so that the answer is that of enforcement: what would a token with this policy alone be allowed?
 *
 * What the policy grants by templates is filled for no entity, so it is denied here.
 */
export const policyTest: Command = {
  name: 'policy test',
  synopsis: 'Shows what a policy allows, and whom a change would affect',
  usage: '[options] NAME|FILE [PATH...]',
  help: 'Prints what a token with this policy alone may do on some paths. Without a path they are read from standard input, one per line.\n\n    $ vault policy test dev-policy secret/data/dev/myapp\n\nGiven a file (.hcl, .json, or "-" for standard input), it shows who would gain or lose access if the file replaced the policy of that name, and which rules have no effect. Nothing is written.\n\n    $ vault policy test dev-policy.hcl\n\nWith -since or -until, it lists instead the recorded requests that the file would deny. The exit code is then 2 if there may be any.\n\n    $ vault policy test -since=720h dev-policy.hcl',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'name',
      kind: 'text',
      value: 'string',
      help: 'Name of the policy that the file would replace. The default is the file name.',
    },
    ...PERIOD_FLAGS,
  ],
  completes: ['policy', 'api-path'],
  arguments: { min: 1, max: Number.POSITIVE_INFINITY },
  async run(context) {
    const { client, args, print, readInput } = context;
    if (args[0] === '-' || /\.(hcl|json)$/.test(args[0] ?? '')) return tryPolicyFile(context);
    if (hasPeriod(context)) throw new CommandError('-since, -until and -device need a policy file', 1);
    const name = foldName((args[0] ?? '').trim());
    const given = args.length > 1 ? args.slice(1) : readInput().split('\n');
    const paths = [...new Set(given.map((path) => path.trim()).filter((path) => path !== ''))];
    if (paths.length === 0) throw new CommandError('No path given: pass paths as arguments or on standard input', 1);
    const failure = `Error testing policy named ${name}`;
    const policy = client.send({ method: 'GET', path: `sys/policies/acl/${name}` });
    if (!(await withErrorPrefix(failure, orMissing(policy)))) throw new CommandError(`No policy named: ${name}`);
    const made = await withErrorPrefix(
      failure,
      client.send({
        method: 'POST',
        path: 'auth/token/create',
        body: { type: 'batch', policies: [name], no_default_policy: true, ttl: TOKEN_TTL },
      }),
    );
    const token = made?.auth?.client_token;
    const answer = await withErrorPrefix(
      failure,
      client.send({ method: 'POST', path: 'sys/capabilities', body: { token, paths } }),
    );
    const found = paths.map((path) => [path, answer?.data?.[path]] as const);
    if (print.value(Object.fromEntries(found))) return 0;
    for (const [path, capabilities] of found) {
      if (!Array.isArray(capabilities)) throw new CommandError(`${failure}: the response lacks ${path}`);
      const text = capabilities.map(String).join(', ');
      print.line(paths.length === 1 ? text : `${path}: ${text}`);
    }
    return 0;
  },
};
