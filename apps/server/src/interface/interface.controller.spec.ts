import 'reflect-metadata';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog } from '@coffer/kernel';
import { pageApplication } from '../pages/page-application.ts';
import type { InterfaceFile } from './built-interface.ts';

const file: InterfaceFile = {
  contentType: 'text/html',
  etag: '"a"',
  forms: new Map([
    ['identity', Buffer.from('plain')],
    ['br', Buffer.from('small')],
  ]),
};

it('judges no compressions that a client lists without end', async () => {
  const settings = { uiHeaders: () => Promise.resolve(new Map()) };
  const pages = await pageApplication(settings as never, silentLog, () =>
    Promise.resolve(new Map([['index.html', file]])),
  );
  const server = createServer(pages);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const codingFor = async (accepted: string): Promise<string | null> => {
    const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/ui/`;
    const answer = await fetch(url, { method: 'HEAD', headers: { 'accept-encoding': accepted } });
    return answer.headers.get('content-encoding');
  };
  expect(await codingFor('gzip, br')).toBe('br');
  expect(await codingFor(`${'a,'.repeat(1000)}br`)).toBeNull();
  server.closeAllConnections();
  server.close();
});
