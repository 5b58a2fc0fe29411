import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { Unreachable } from '../remote-store.ts';
import { DynamodbTable } from './dynamodb-table.ts';

const ACCESS = { table: 't', region: 'eu-west-1', accessKey: 'a', secretKey: 'b' };
let server: Server;
let table: DynamodbTable;

async function listen(listener: RequestListener): Promise<string> {
  server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

afterEach(() => {
  table.close();
  server.close();
  server.closeAllConnections();
});

it('fails where a response stalls after its headers', async () => {
  const endpoint = await listen((_, response) => void response.writeHead(200, { 'content-length': '9' }).write('{'));
  table = new DynamodbTable({ ...ACCESS, endpoint, requestMsMax: 200 }, systemClock);
  await expect(table.nowMs()).rejects.toThrow(Unreachable);
});

it('goes through the proxy', async () => {
  const urls: unknown[] = [];
  const proxy = await listen((request, response) => {
    urls.push(request.url);
    response.end('{}');
  });
  Object.assign(process.env, { HTTP_PROXY: proxy, NO_PROXY: 'none' });
  table = new DynamodbTable({ ...ACCESS, endpoint: 'http://dynamodb.test', requestMsMax: 60_000 }, systemClock);
  await table.nowMs();
  expect(urls).toEqual(['http://dynamodb.test/']);
});
