/** What the process of any plugin serves. */
import { bytes, flag, integer, message, text } from '@coffer/protobuf';
import { nothing } from './common-types.ts';
import { service } from './rpc.ts';

/** The gRPC metadata key that says which mount or connection of a multiplexed process a call is for. */
export const MULTIPLEX_KEY = 'multiplex_id';

/** A plugin that does not implement it serves one mount or connection per process. */
export const MULTIPLEXING = service('pluginutil.multiplexing.PluginMultiplexing', {
  MultiplexingSupport: [nothing, message({ supported: [1, flag] })],
});

/** Optional. A secrets engine or auth method reports its version only after `Setup`. */
export const VERSION = service('logical.PluginVersion', { Version: [nothing, message({ version: [1, text] })] });

/** The process exits before it responds. */
export const CONTROLLER = service('plugin.GRPCController', { Shutdown: [nothing, nothing] });

/** Vault asks before it reuses a process. */
export const HEALTH = service('grpc.health.v1.Health', { Check: [nothing, message({ status: [1, integer] })] });

/** The status of a healthy process. */
export const SERVING = 1;

const socket = message({ brokerId: [1, integer], network: [2, text], address: [3, text] });

/** A stream on which the host announces the socket of each mount, before it calls `Setup`. */
export const BROKER = service('plugin.GRPCBroker', { StartStream: [socket, socket, 'both'] });

/** What the plugin prints after the handshake. Unless it is read, the plugin blocks when it prints. */
export const STDIO = service('plugin.GRPCStdio', { StreamStdio: [nothing, message({ data: [2, bytes] }), 'response'] });
