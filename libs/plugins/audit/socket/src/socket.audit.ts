import type { AuditDevice as Device, AuditDeviceContext, AuditDeviceType } from '@coffer/sdk';
import { AuditDevice } from '@coffer/sdk-nest';
import { SocketDevice } from './socket-device.ts';
import { parseSocketOptions } from './socket-options.ts';

/** Sends the audit log to a receiver over TCP, UDP or a socket in the file system. */
@AuditDevice()
export class SocketAudit implements AuditDeviceType {
  /**
   * `address`: HOST:PORT, or a path. `socket_type`: "tcp" (the default), "udp" or "unix". `write_timeout`: how long the
   * receiver may take nothing, 2s by default.
   */
  readonly options = ['address', 'socket_type', 'write_timeout'];

  open(options: Readonly<Record<string, string>>, context: AuditDeviceContext): Promise<Device> {
    return Promise.resolve().then(() => SocketDevice.open(parseSocketOptions(options), context));
  }
}
