import { loopIterationsDuring } from '@coffer/testing';
import { event, started } from './audit-world.fixture.ts';

const TEXT = `x${'😀'.repeat(300_000)}`;
const LIST = Array.from({ length: 1000 }, () => ({ plaintext: 'a'.repeat(1000) }));
const sending = (value: unknown) => ({ ...event(), request: { ...event().request, data: { value } }, notes: [] });

describe('a large value in an audit entry', () => {
  it.each<[string, unknown, string]>([
    ['text', TEXT, TEXT],
    ['nested text', { a: [TEXT] }, TEXT],
    ['list', LIST, JSON.stringify(LIST)],
  ])('is hashed in slices, to the HMAC of the whole %s', async (_, value, hashed) => {
    const { audit, device, enable } = await started();
    await enable('a');
    const response = { ...event(), response: { data: { value } } };
    for (const write of [() => audit.request(sending(value)), () => audit.response(response)]) {
      expect(await loopIterationsDuring(write)).toBeGreaterThan(3);
      expect(device('a').lines.at(-1)).toContain(audit.hash('a', hashed));
    }
  });

  it('keeps the two entries of a rejection together and in order', async () => {
    const { audit, device, enable } = await started();
    await enable('a');
    const rejected = { ...sending(TEXT), error: 'permission denied' };
    await Promise.all([audit.request(rejected), audit.response(rejected), audit.request(event())]);
    expect(
      device('a')
        .lines.slice(-2)
        .map((line): unknown => JSON.parse(line)),
    ).toMatchObject([
      { type: 'request', error: 'permission denied' },
      { type: 'response', error: 'permission denied' },
    ]);
  });

  it('fails the request if the devices are closed meanwhile', async () => {
    const { audit, enable } = await started();
    await enable('a');
    await Promise.all([expect(audit.request(sending(TEXT + TEXT))).rejects.toThrow('closed'), audit.stop()]);
  });
});
