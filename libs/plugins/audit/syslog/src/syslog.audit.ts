import type { AuditDevice as Device, AuditDeviceContext, AuditDeviceType } from '@coffer/sdk';
import { AuditDevice } from '@coffer/sdk-nest';
import { SyslogDevice } from './syslog-device.ts';
import { parseSyslogOptions } from './syslog-options.ts';

/** Writes the audit log to the system log of the machine. */
@AuditDevice()
export class SyslogAudit implements AuditDeviceType {
  /** `facility`: such as AUTH (the default) or LOCAL0. `tag`: the name of the program, "vault" by default. */
  readonly options = ['facility', 'tag'];

  open(options: Readonly<Record<string, string>>, context: AuditDeviceContext): Promise<Device> {
    return Promise.resolve().then(() => SyslogDevice.open(parseSyslogOptions(options), context));
  }
}
