/** Calls a CSI provider with grpc-go, the library of the Secrets Store CSI driver. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { buildPlugins, built } from '../plugins/programs.mjs';

/** The `:authority` header that drivers send, by their version. */
export const DRIVERS = { '1.3 to 1.5': (socket) => socket, '1.6 and later': () => 'localhost' };

const PROGRAM = join(built, 'csi-client');

/** Call it before `mountVolume`. The first build needs the network. @returns {string} the program */
export function buildCsiClient() {
  buildPlugins(['csi-client']);
  return PROGRAM;
}

/**
 * @param {string} socket of the provider
 * @param {object} attributes the parameters of a SecretProviderClass, and what the driver adds about the pod
 * @returns {Promise<{version: string, files: {path: string, mode: number, contents: Buffer}[]}>}
 * @throws Error with gRPC's `code` and `details`
 */
export async function mountVolume(socket, attributes, { driver = '1.3 to 1.5', program = PROGRAM } = {}) {
  const running = promisify(execFile)(program, [socket, DRIVERS[driver](socket), '/mnt'], { maxBuffer: 1 << 24 });
  running.child.stdin.end(JSON.stringify(attributes));
  const { error, version, files } = JSON.parse((await running).stdout);
  if (error) throw Object.assign(new Error(error.message), error);
  return { version, files: files.map((file) => ({ ...file, contents: Buffer.from(file.contents, 'base64') })) };
}
