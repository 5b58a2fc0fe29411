import { Server } from '@modelcontextprotocol/sdk/server/index.js';
import { StdioServerTransport } from '@modelcontextprotocol/sdk/server/stdio.js';
import { CallToolRequestSchema, ListToolsRequestSchema } from '@modelcontextprotocol/sdk/types.js';
import type { ApiClient } from '@coffer/api-client';
import { ApiError, ConnectionError } from '@coffer/api-client';
import { isNotFound } from '../command-error.ts';
import { TOOLS } from './tools.ts';

/** Serves the tools to the program that started this one, until it closes standard input. */
export async function serveTools(client: ApiClient, version: string): Promise<void> {
  const server = new Server({ name: 'coffer', version }, { capabilities: { tools: {} } });
  server.setRequestHandler(ListToolsRequestSchema, () => ({
    tools: Object.entries(TOOLS).map(([name, { description, parameters, required }]) => ({
      name,
      description,
      inputSchema: {
        type: 'object' as const,
        properties: Object.fromEntries(
          Object.entries(parameters).map(([parameter, about]) => [parameter, { type: 'string', description: about }]),
        ),
        required: [...required],
      },
      annotations: { destructiveHint: false },
    })),
  }));
  server.setRequestHandler(CallToolRequestSchema, async ({ params }) => {
    const { isError, text } = await answerOf(client, params.name, params.arguments ?? {});
    return { isError, content: [{ type: 'text' as const, text }] };
  });
  const closed = new Promise<void>((resolve) => {
    server.onclose = resolve;
  });
  process.stdin.once('end', () => void server.close());
  await server.connect(new StdioServerTransport());
  await closed;
}

async function answerOf(
  client: ApiClient,
  name: string,
  sent: Readonly<Record<string, unknown>>,
): Promise<{ readonly isError: boolean; readonly text: string }> {
  const tool = Object.hasOwn(TOOLS, name) ? TOOLS[name] : undefined;
  if (!tool) return { isError: true, text: `There is no tool "${name}".` };
  const missing = tool.required.find((parameter) => typeof sent[parameter] !== 'string');
  if (missing !== undefined) return { isError: true, text: `${missing}: expected a string` };
  // The client takes them out: the question where a secret lies would become a plain read of it.
  if (/(^|\/)\.{1,2}(\/|$)/.test(typeof sent.path === 'string' ? sent.path : ''))
    return { isError: true, text: 'path: must not contain "." or ".." segments' };
  const texts = Object.entries(sent).filter((entry): entry is [string, string] => typeof entry[1] === 'string');
  const [broken] = texts.find(([, text]) => !text.isWellFormed()) ?? [];
  if (broken !== undefined) return { isError: true, text: `${broken}: expected Unicode, not half of a surrogate pair` };
  try {
    return { isError: false, text: JSON.stringify(await tool.run(client, Object.fromEntries(texts)), undefined, 2) };
  } catch (error) {
    if (isNotFound(error)) return { isError: true, text: 'There is nothing at this path.' };
    if (error instanceof ApiError || error instanceof ConnectionError) return { isError: true, text: error.message };
    throw error;
  }
}
