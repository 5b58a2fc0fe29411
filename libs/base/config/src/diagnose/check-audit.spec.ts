import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseServerConfig } from '../server-config/load-server-config.ts';
import type { ServerConfig } from '../server-config/server-config.ts';
import { checkAuditFolders } from './check-audit.ts';

const parse = (line: string): ServerConfig =>
  parseServerConfig(`storage "inmem" {}\nlistener "tcp" { tls_disable = true }\n${line}`, 'c.hcl');

describe('audit_log_folders', () => {
  it('is a list of absolute paths', () => {
    expect(parse('audit_log_folders = ["/var/log", "/logs"]').auditLogFolders).toEqual(['/var/log', '/logs']);
    expect(parse('audit_log_folders = []').auditLogFolders).toEqual([]);
    expect(parse('').auditLogFolders).toBeUndefined();
    expect(parse('audit_log_folders = ["/logs"]').notes).toEqual([]);
  });

  it.each(['["logs"]', '["/"]', '["/logs/.."]', '[""]', '["/logs", "."]'])('is refused as %s', (value) => {
    expect(() => parse(`audit_log_folders = ${value}`)).toThrow(
      /^c\.hcl:3:\d+: audit_log_folders: expected absolute directory paths/,
    );
  });

  it('is checked for folders that can take a log', () => {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-folders-'));
    try {
      writeFileSync(join(folder, 'file'), '');
      const found = checkAuditFolders([folder, join(folder, 'file'), join(folder, 'none')]);
      expect(found.map(({ status }) => status)).toEqual(['ok', 'warn', 'warn']);
      expect(found[1]?.message).toContain('not a directory');
      expect(found[2]?.message).toContain('ENOENT');
    } finally {
      rmSync(folder, { recursive: true });
    }
    expect(checkAuditFolders([]).map(({ status }) => status)).toEqual(['warn']);
    expect(checkAuditFolders(undefined)).toEqual([]);
  });
});
