import { handled } from '@coffer/plugin-protocol';
import type { Sent, response } from '@coffer/plugin-protocol';
import { replyOf } from './plugin-errors.ts';
import { responseOf } from './plugin-response.ts';

function convert(sent: Sent<typeof response>): unknown {
  const reply = replyOf(handled.decode(handled.encode({ response: sent })));
  return reply && responseOf(reply);
}

it.each<Sent<typeof response>>([
  { data: '[1]' },
  { data: '{' },
  { data: '{"http_status_code":99}' },
  { data: '{"http_status_code":200,"http_content_type":"a\\r\\nb"}' },
  { redirect: '/a\r\nSet-Cookie: b' },
  { headers: { 'a b': { values: ['c'] } } },
])('rejects a response that HTTP cannot carry: %j', (sent) => {
  expect(() => convert(sent)).toThrow("the plugin's response is invalid");
});

it('keeps numbers that JavaScript cannot hold, and data beside a member named error', () => {
  const data = '{"error":"none","id":9007199254740993}';
  expect(JSON.stringify(convert({ data }))).toContain(data);
});
