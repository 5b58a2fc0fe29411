import { event, settled, started } from './audit-world.fixture.ts';

/** Three entries of requests and two of answers wait for one write. */
async function waiting() {
  const all = await started();
  const { audit } = all;
  await all.enable('a');
  // The first entry also waits for the registration of its chain.
  await audit.request(event());
  for (const name of Object.keys(all.measured)) Reflect.deleteProperty(all.measured, name);
  const write = Promise.withResolvers<undefined>();
  all.device('a').together = write.promise;
  const waits = (['request', 'request', 'response', 'request', 'response'] as const).map((type) =>
    audit[type](event()),
  );
  return { ...all, write, waits };
}

describe('entries that a device writes together', () => {
  it('are waited for as one, until the device has them, and each is timed', async () => {
    const { write, waits, measured } = await waiting();
    expect(new Set(waits).size).toBe(1);
    await settled();
    expect(measured).toEqual({});
    write.resolve(undefined);
    await waits[0];
    expect(measured).toEqual({
      'audit.log_request': 3,
      'audit.log_response': 2,
      'audit.{device}.log_request': 3,
      'audit.{device}.log_response': 2,
    });
  });

  it('fail together, and each is missed', async () => {
    const { audit, device, write, waits, measured } = await waiting();
    write.reject(new Error('the disk is full'));
    for (const wait of waits) await expect(wait).rejects.toThrow('no audit device accepted the entry');
    expect(audit.figures.unrecorded).toBe(5);
    expect(measured).toMatchObject({ 'audit.log_request_failure': 3, 'audit.{device}.log_response_failure': 2 });
    device('a').together = undefined;
    await audit.request(event());
    expect(JSON.parse(device('a').lines[1] ?? '')).toMatchObject({ type: 'gap', missing_lines: 5 });
  });

  it('are over with their write, also where the device gives its promise again', async () => {
    const { audit, clock, write, waits, measured } = await waiting();
    write.resolve(undefined);
    await waits[0];
    await audit.request(event());
    await clock.advance(60_000);
    expect([audit.works, measured['audit.log_request']]).toEqual([true, 4]);
  });
});
