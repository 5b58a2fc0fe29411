import { systemClock } from '@coffer/kernel';
import { NodeSession } from './node-session.ts';
import { Recorder } from './recorder.ts';

const namespace = { id: 'root', path: '' };
const used = {
  request: { namespace, path: 'sys/replication/dr/secondary/promote', data: {}, connection: { remoteAddress: '::1' } },
  operation: 'update',
  principal: {
    token: { namespace, displayName: 'token', entityId: '', policies: ['emergency'] },
    entity: { policies: [] },
  },
};

/** The site has just been demoted, and its session has not noticed yet. */
function demotedRecorder() {
  let isPassive = false;
  const sites = { isPassive: () => isPassive };
  const deps = { clock: systemClock, random: { uuid: () => 'session' }, sites } as never;
  const session = new NodeSession(deps);
  const leaving = session.suspend();
  isPassive = true;
  return { recorder: new Recorder(deps, session), session, leaving };
}

describe('right after a demotion', () => {
  it("serves a secondary's own request, such as the promotion", async () => {
    const { recorder, leaving } = demotedRecorder();
    await expect(Promise.resolve(recorder.authorized({ ...used, onSecondary: {} } as never))).resolves.toBeUndefined();
    await leaving;
  });

  it('counts that request, since the site stores its tallies once it is promoted', async () => {
    const { recorder, session, leaving } = demotedRecorder();
    await recorder.authorized({ ...used, onSecondary: {} } as never);
    expect(session.pending.isEmpty).toBe(false);
    await leaving;
  });

  it('rejects a request that the primary let in, since its count would be lost', async () => {
    const { recorder, leaving } = demotedRecorder();
    await expect(recorder.authorized(used as never)).rejects.toMatchObject({ code: 'standby' });
    await leaving;
  });
});
