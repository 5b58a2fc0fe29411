import { Module } from '@nestjs/common';
import { SocketAudit } from './socket.audit.ts';

@Module({ providers: [SocketAudit] })
export class SocketAuditModule {}
