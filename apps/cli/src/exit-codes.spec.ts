/*
 * No command exits with 0 when one of its requests fails. Each runs once against a real server, and then once for each
 * of its requests and each fault, against a replay. A new command needs its case here.
 */
import { coffer, fileWith, home, realServer } from './cli.fixture.ts';
import { COMMANDS } from './commands/index.ts';
import { CASES, FAILING_CASES, NOT_COVERED, prepareServer } from './exit-code-cases.fixture.ts';
import { jsonReply, replayProxy } from './replay.fixture.ts';
import type { Reply } from './replay.fixture.ts';

const server = await realServer();
const proxy = await replayProxy(process.env.VAULT_ADDR ?? '');
const values = await prepareServer(server, { home, fileWith, proxyUrl: proxy.url });

const page = (status: number): Reply => ({ status, headers: {}, body: Buffer.from('<html>A proxy</html>') });

const FAULTS: Readonly<Record<string, Reply>> = {
  'an error': jsonReply(500, { errors: ['the storage has failed'] }),
  'no response': 'hang-up',
  "a proxy's page": page(200),
  "a proxy's 404": page(404),
  'a redirect that leads nowhere': jsonReply(307, null),
};

/** The work grows with the square of a command's requests, so those of a long one take the faults in turn. */
function faultsFor(index: number, requestCount: number): readonly (readonly [string, Reply])[] {
  const faults = Object.entries(FAULTS);
  return requestCount <= 4 ? faults : faults.filter((_, at) => at === index % faults.length);
}

/** The words of a line, with the values of its placeholders. */
const wordsOf = (line: string): readonly string[] =>
  line.split(' ').map((word) => word.replaceAll(/<([\w-]+)>/g, (_, name: string) => values[name] ?? ''));

const commandOf = (line: string): string | undefined =>
  COMMANDS.map(({ name }) => name)
    .filter((name) => `${line} `.startsWith(`${name} `))
    .sort()
    .at(-1);

it('has a case for every command', () => {
  const lines = [...CASES.map(({ line }) => line), ...FAILING_CASES.map(({ line }) => line), ...NOT_COVERED];
  expect([...new Set(lines.map(commandOf))].sort()).toEqual(COMMANDS.map(({ name }) => name).sort());
});

it.each(CASES)('$line', async ({ line, scripted, advice, token = 'root' }) => {
  const env = { VAULT_ADDR: proxy.url, VAULT_TOKEN: wordsOf(token)[0] };
  const run = (): ReturnType<typeof coffer> => coffer(wordsOf(line), env);
  const [first, exchanges] = await proxy.record(run, scripted);
  expect(first).toMatchObject({ code: 0 });
  expect(exchanges).not.toEqual([]);
  const [replayed] = await proxy.replay(run, exchanges, 'hang-up');
  expect(replayed).toMatchObject({ code: 0 });

  const falseSuccesses: string[] = [];
  for (const [index, { route }] of exchanges.entries()) {
    // While a request is slow, the CLI asks for the seal status to give a hint.
    const isHint = index > 0 && route === 'GET sys/seal-status';
    if (isHint || advice?.test(route)) continue;
    for (const [fault, reply] of faultsFor(index, exchanges.length)) {
      const [{ code }] = await proxy.replay(run, exchanges.with(index, { route, reply }), reply);
      if (code === 0) falseSuccesses.push(`${route}: ${fault}`);
    }
  }
  expect(falseSuccesses).toEqual([]);
});

it.each(FAILING_CASES)('$line', async ({ line, error }) => {
  const run = (): ReturnType<typeof coffer> =>
    coffer(wordsOf(line), { VAULT_ADDR: proxy.url, VAULT_SOURCE_TOKEN: 'root' });
  for (const [fault, reply] of Object.entries(FAULTS)) {
    const [{ code, out, err }, routes] = await proxy.replay(run, [], reply);
    expect([fault, code]).not.toEqual([fault, 0]);
    // It must fail for the intended reason, and not for its command line.
    if (error) expect(out + err).toMatch(error);
    else expect([err, routes.length]).not.toEqual([err, 0]);
  }
});

describe('with -wrap-ttl', () => {
  it.each(['kv search -format=json app', 'plugin runtime list', 'operator members', 'pki expiring pki'])(
    '%s takes no wrapped response for an empty one',
    async (line) => {
      const { code, out } = await coffer(line, { VAULT_WRAP_TTL: '1m' });
      expect([code, out]).toEqual([2, expect.stringMatching(/^(\{\s+"request_id"|Key +Value\n.*\nwrapping_token:)/)]);
    },
  );

  it('a change prints its wrapping token, and no result that it has not seen', async () => {
    const { code, out } = await coffer('kv copy -wrap-ttl=1m secret/app secret/wrapped');
    expect([code, out]).toEqual([0, expect.stringMatching(/^Key +Value\n.*\n(wrapping_.*\n)+$/)]);
  });
});
