import { Module } from '@nestjs/common';
import { SyslogAudit } from './syslog.audit.ts';

@Module({ providers: [SyslogAudit] })
export class SyslogAuditModule {}
