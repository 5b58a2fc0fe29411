import { ApiError } from '@coffer/api-client';
import { COFFER_VERSION, PREVIOUS_VERSION } from '@coffer/kernel';
import { MIN_FORMAT } from '@coffer/server/upgrade-check';
import type { CommandContext } from '../../command.ts';
import { Printer } from '../../output/printer.ts';
import { upgradeCheck } from './operator-upgrade.ts';

const runs = (version: string, format: unknown = MIN_FORMAT) => ({
  'sys/mounts': {},
  'sys/auth': {},
  'sys/seal-status': { version: `1.21.0+coffer.${version}` },
  'sys/upgrade/status': { data: { data_format: format } },
});
const EMPTY = runs(PREVIOUS_VERSION);
const LISTED = { ...EMPTY, 'sys/policies/acl/': { keys: ['ops'] } };
const NO_VERSION = { ...EMPTY, 'sys/seal-status': {} };
const OWNERLESS = {
  ...EMPTY,
  'sys/conditions': { conditions: [{ code: 'owner-lost-access', namespace: '', path: 'sys/events/webhooks/a' }] },
};
const LOW_ON_SPACE = {
  ...EMPTY,
  'sys/seal-status': { ...EMPTY['sys/seal-status'], storage_type: 'raft' },
  'sys/storage/raft/configuration': { data: { config: { servers: [{ node_id: 'a', voter: true }] } } },
  'sys/storage/raft/status': { data: { node_id: 'a', disk_free_bytes: 48 << 20 } },
  'sys/metrics': { Gauges: [{ Name: 'vault.raft_storage.disk.reserve_bytes', Value: 50 << 20 }] },
};

/** @param body undefined for the page of a proxy */
const notFound = (body: { errors: [] } | undefined): ApiError =>
  new ApiError({ method: 'GET', url: '', status: 404 }, [], body);

async function check(responses: Record<string, object>, format: 'table' | 'json' = 'table') {
  let out = '';
  const write = (text: string) => void (out += text);
  const transfer = ({ path }: { path: string }) => {
    const data = responses[path] ?? notFound({ errors: [] });
    if (data instanceof Error) return Promise.reject(data);
    return Promise.resolve({ status: 200, body: Buffer.from(JSON.stringify({ data })) });
  };
  const send = ({ path }: { path: string }) => Promise.resolve(responses[path] ?? { storage_type: 'inmem' });
  const print = new Printer(format, undefined, { out: write, exact: write, err: write }, undefined);
  const code = await upgradeCheck.run({ print, probe: { send, transfer, settings: {} } } as unknown as CommandContext);
  return { code, out };
}

describe('operator upgrade check', () => {
  it.each([
    [0, runs(PREVIOUS_VERSION), /No stored object.*Clients were not checked/s],
    [1, NO_VERSION, /The release was not checked/],
    [2, runs(PREVIOUS_VERSION, MIN_FORMAT - 1), /not finalized.*upgrade finalize/],
    [1, runs(PREVIOUS_VERSION, null), /reports no data format/],
    [2, runs('0.6.0'), /rolling upgrade is not possible.*stop all nodes/],
    [2, OWNERLESS, /owner-lost-access \(needs action\).*root +sys\/events\/webhooks\/a/s],
    [
      0,
      { ...OWNERLESS, 'sys/seal-status': { version: `1.21.0+coffer.${COFFER_VERSION}` } },
      /node already has.*owner-lost-access/s,
    ],
    [2, LOW_ON_SPACE, /Node a is below/],
    [1, { ...EMPTY, 'sys/mounts': new Error('connection reset') }, /incomplete.*sys\/mounts +connection reset/s],
    [1, { ...EMPTY, 'sys/conditions': notFound(undefined) }, /incomplete.*sys\/conditions +status 404, from a proxy/s],
  ])('exits with %i (%#)', async (code, responses, text) => {
    expect(await check(responses)).toEqual({ code, out: expect.stringMatching(text) as string });
  });

  it('does not say that nothing changes if something could not be read', async () => {
    expect((await check(LISTED)).out).not.toContain('No stored');
  });

  it('is incomplete in JSON too if the release is unknown', async () => {
    expect(JSON.parse((await check(NO_VERSION, 'json')).out)).toMatchObject({ complete: false });
  });

  it('prints JSON', async () => {
    expect(JSON.parse((await check(LISTED, 'json')).out)).toMatchObject({
      complete: false,
      changed_objects: [],
      unknown: [{ path: 'sys/policies/acl/ops' }],
    });
  });
});
