import { COFFER_VERSION } from '@coffer/kernel';
import type { Command } from '../command.ts';

const mcp: Command = {
  name: 'mcp',
  synopsis: 'Start an MCP server for AI assistants',
  usage: '[options]',
  help: 'Serves the Model Context Protocol on standard input and output. An assistant can find secrets, explain denied requests, and read secrets with response wrapping: it receives only a single-use wrapping token, which a user or an application unwraps.\n\n    {"mcpServers": {"coffer": {"command": "coffer", "args": ["mcp"], "env": {"VAULT_ADDR": "…", "VAULT_TOKEN": "…"}}}}',
  http: true,
  arguments: { min: 0, max: 0 },
  async run({ client }) {
    const { serveTools } = await import('../mcp/serve-tools.ts');
    await serveTools(client, COFFER_VERSION);
    return 0;
  },
};

export const mcpCommands: readonly Command[] = [mcp];
