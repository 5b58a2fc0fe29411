import type { AuditDevice as Device, AuditDeviceContext, AuditDeviceType } from '@coffer/sdk';
import { AuditDevice } from '@coffer/sdk-nest';
import { FileDevice, parseFileOptions } from './file-device.ts';

/** Writes the audit log to a file, to standard output or nowhere. */
@AuditDevice()
export class FileAudit implements AuditDeviceType {
  /**
   * `file_path` (or `path`): a log file where `placeOf` allows it, "stdout", "stderr" or "discard". `mode`:
   * permissions, in octal. `rotate_bytes`, `rotate_duration`: when the file is moved aside.
   */
  readonly options = ['file_path', 'path', 'mode', 'rotate_bytes', 'rotate_duration'];

  open(options: Readonly<Record<string, string>>, context: AuditDeviceContext): Promise<Device> {
    return Promise.resolve().then(() => FileDevice.open(parseFileOptions(options), context));
  }
}
