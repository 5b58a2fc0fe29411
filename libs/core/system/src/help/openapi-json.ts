import { concatSharing, mapSharing } from '@coffer/kernel';
import { DocumentMaker, openApiDocument } from './openapi.ts';
import type { OpenApiSource } from './openapi.ts';

/** An object's JSON without its braces. */
const membersOf = (object: object): Buffer => Buffer.from(JSON.stringify(object).slice(1, -1));

const commaSeparated = (chunks: readonly Buffer[]): readonly Buffer[] =>
  chunks.flatMap((chunk) => (chunk.length === 0 ? [] : [Buffer.from(','), chunk])).slice(1);

/**
 * The document of many mounts, as a line of JSON. It yields to the event loop between mounts, and holds the objects of
 * only one at a time.
 */
export async function openApiJson(version: string, sources: readonly OpenApiSource[]): Promise<Buffer> {
  const maker = new DocumentMaker();
  // Where names collide, built-in engines keep theirs.
  const pluginsLast = sources.toSorted((a, b) => Number(Boolean(a.plugin)) - Number(Boolean(b.plugin)));
  const mounts = await mapSharing(pluginsLast, (source) => {
    const { paths, schemas } = maker.describe(source);
    return { prefix: source.prefix, paths: membersOf(paths), schemas: membersOf(schemas) };
  });
  mounts.sort((a, b) => (a.prefix < b.prefix ? -1 : 1));
  const { openapi, info, security, components } = openApiDocument(version);
  return concatSharing([
    Buffer.from('{'),
    membersOf({ openapi, info, security }),
    Buffer.from(',"paths":{'),
    ...commaSeparated(mounts.map(({ paths }) => paths)),
    Buffer.from('},"components":{"schemas":{'),
    ...commaSeparated(mounts.map(({ schemas }) => schemas)),
    Buffer.from('},'),
    membersOf({ ...components, schemas: undefined }),
    Buffer.from('}}\n'),
  ]);
}
