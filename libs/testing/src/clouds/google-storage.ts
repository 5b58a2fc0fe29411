import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, OutgoingHttpHeaders, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { NO_IDLE_TIMEOUT } from '../no-idle-timeout.ts';

type Reply = readonly [status: number, body?: object | undefined, headers?: OutgoingHttpHeaders];

/** Every chunk but the last is a multiple of this. */
const CHUNK_BYTES = 256 * 1024;
/** Small, so that clients must follow the pages. */
const PAGE_ITEMS = 2;

const failure = (code: number, message: string): Reply => [code, { error: { code, message } }];

/** One bucket of Google Cloud Storage's JSON API: lists, resumable uploads, ranged downloads and deletion. */
export class GoogleStorage {
  readonly objects = new Map<string, Buffer>();
  /** What happens to the next chunks of uploads. */
  readonly faults: ('partial' | 'throttled')[] = [];
  readonly #uploads: { readonly name: string; bytes: Buffer }[] = [];
  readonly #bucket: string;
  readonly #server: Server;

  /** @param accepts whether an access token is valid */
  constructor(bucket: string, accepts: (token: string) => boolean) {
    this.#bucket = bucket;
    this.#server = createServer(NO_IDLE_TIMEOUT, (request, response) => {
      const token = request.headers.authorization?.replace(/^Bearer /, '') ?? '';
      buffer(request)
        .then((sent) => {
          const [status, body, headers] = accepts(token)
            ? this.#reply(request, sent)
            : failure(401, 'Invalid Credentials');
          const isJson = body !== undefined && !Buffer.isBuffer(body);
          response.writeHead(status, { ...headers, ...(isJson && { 'content-type': 'application/json' }) });
          response.end(isJson ? JSON.stringify(body) : body);
        })
        .catch((error: unknown) => response.destroy(error as Error));
    });
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  async open(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  async close(): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }

  #reply({ method, url = '', headers }: IncomingMessage, body: Buffer): Reply {
    const { pathname, searchParams: query } = new URL(url, this.url);
    const [, upload, bucket, object] = /^(\/upload)?\/storage\/v1\/b\/([^/]+)\/o(?:\/([^/]+))?$/.exec(pathname) ?? [];
    if (bucket !== this.#bucket) return failure(404, 'The specified bucket does not exist.');
    if (upload && method === 'POST' && query.get('uploadType') === 'resumable') {
      const id = this.#uploads.push({ name: query.get('name') ?? '', bytes: Buffer.alloc(0) }) - 1;
      return [200, undefined, { location: `${this.url}${url}&upload_id=${String(id)}` }];
    }
    if (upload && method === 'PUT') return this.#chunk(query, headers['content-range'] ?? '', body);
    if (object === undefined) return this.#list(query);
    const name = decodeURIComponent(object);
    const bytes = this.objects.get(name);
    if (!bytes) return failure(404, `No such object: ${bucket}/${name}`);
    if (method === 'DELETE') {
      this.objects.delete(name);
      return [204];
    }
    if (query.get('alt') !== 'media') return [200, this.#describe(name)];
    const [, from, to] = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? '') ?? [];
    if (from === undefined) return [200, bytes];
    const part = bytes.subarray(Number(from), Number(to) + 1);
    if (part.length === 0) return failure(416, 'The requested range cannot be satisfied.');
    const range = `bytes ${from}-${String(Number(from) + part.length - 1)}/${String(bytes.length)}`;
    return [206, part, { 'content-range': range }];
  }

  #chunk(query: URLSearchParams, range: string, body: Buffer): Reply {
    const upload = this.#uploads[Number(query.get('upload_id') ?? -1)];
    const [, from, to, total] = /^bytes (?:\*|(\d+)-(\d+))\/(\*|\d+)$/.exec(range) ?? [];
    if (!upload || total === undefined) return failure(400, 'Invalid upload request.');
    const start = Number(from ?? upload.bytes.length);
    if (start > upload.bytes.length || body.length !== (to === undefined ? 0 : Number(to) + 1 - start))
      return failure(400, 'The Content-Range does not match the upload.');
    if (total === '*' && body.length % CHUNK_BYTES !== 0) return failure(400, 'Invalid chunk size.');
    const fault = this.faults.shift();
    if (fault === 'throttled') return failure(429, 'The rate of change requests exceeds the rate limit.');
    const taken = body.subarray(upload.bytes.length - start, fault === 'partial' ? CHUNK_BYTES : undefined);
    upload.bytes = Buffer.concat([upload.bytes, taken]);
    const { length } = upload.bytes;
    if (String(length) !== total) return [308, undefined, length > 0 ? { range: `bytes=0-${String(length - 1)}` } : {}];
    this.objects.set(upload.name, upload.bytes);
    return [200, this.#describe(upload.name)];
  }

  #list(query: URLSearchParams): Reply {
    const [prefix, delimiter, after] = [
      query.get('prefix') ?? '',
      query.get('delimiter'),
      query.get('pageToken') ?? '',
    ];
    const names = [...this.objects.keys()]
      .filter((name) => name.startsWith(prefix) && name > after)
      .filter((name) => !delimiter || !name.includes(delimiter, prefix.length))
      .sort();
    const items = names.slice(0, PAGE_ITEMS).map((name) => this.#describe(name));
    const nextPageToken = names.length > PAGE_ITEMS ? names[PAGE_ITEMS - 1] : undefined;
    return [200, { kind: 'storage#objects', ...(items.length > 0 && { items }), nextPageToken }];
  }

  #describe(name: string): object {
    return { kind: 'storage#object', bucket: this.#bucket, name, size: String(this.objects.get(name)?.length) };
  }
}
