import type { KeptAnswer } from '@coffer/core-pipeline';
import { Lessons } from './lessons.ts';

const ANSWER = 'HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT\r\n\r\n{"request_id":"';

it('what a thread was taught holds no more memory than it may, however long the answers are', () => {
  const lessons = new Lessons();
  const kept = { rest: 'x'.repeat(60_000), bytes: 61_000 } as KeptAnswer;
  const question = { text: 'GET /v1/kv/a HTTP/1.1\r\n\r\n', peer: '127.0.0.1', listener: {} };
  const numbers = Array.from({ length: 1000 }, () => lessons.add({ question, kept, isFree: false }, ANSWER, 0)[0]);
  const held = numbers.filter((number) => lessons.get(number));
  expect(held.length * kept.rest.length).toBeLessThan(16 * 1024 * 1024);
  expect(held).toContain(numbers.at(-1));
});
