import { withSwitchingServer } from '@coffer/testing';
import { answerOf } from './http-challenge.ts';

it('gives up a server that switches to another protocol, so that other challenges get their turn', async () => {
  const { signal } = new AbortController();
  const asked = withSwitchingServer((port) =>
    answerOf(new URL('http://a.example/'), { address: '127.0.0.1', port, signal }),
  );
  await expect(asked).rejects.toThrow('switched protocols');
});
