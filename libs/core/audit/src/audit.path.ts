import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, checkHeaderName, field, returns } from '@coffer/sdk';
import type { Infer, PathDeclaration, Response } from '@coffer/sdk';
import type { AuditDeviceRecord } from '@coffer/core-api';
import type { AuditService } from './audit-service.ts';
import { devicesResponse, hashResponse } from './responses.ts';
import type { deviceShape } from './responses.ts';

const FILE_RULES =
  'unless it is stdout or discard, the file of an audit device needs an absolute path outside the directories of ' +
  "Coffer's program and configuration, and the name of a log, such as /var/log/coffer/audit.log";

const namesFile = (options: unknown): boolean =>
  typeof options === 'object' && options !== null && ('file_path' in options || 'path' in options);

function describe({ path, type, description, local, options }: AuditDeviceRecord): Infer<typeof deviceShape> {
  return { path, type, description, local, options };
}

/** `sys/audit`, `sys/audit-hash` and `sys/config/auditing/request-headers`. */
export const auditPaths: readonly PathDeclaration<AuditService>[] = [
  defineCorePath('audit', {
    fields: {},
    help: { synopsis: 'Lists the audit devices.' },
    sudo: true,
    read: {
      summary: 'List audit devices',
      response: devicesResponse,
      handler: (audit: AuditService) => ({
        alsoAtTopLevel: true,
        data: Object.fromEntries(audit.list().map((device) => [device.path, describe(device)])),
        ...(audit.warnings.length > 0 && { warnings: audit.warnings }),
      }),
    },
  }),
  defineCorePath('audit/:path+', {
    fields: {
      path: field.name('Name of the device.'),
      type: field.string("Type of the device, such as 'file'."),
      description: field.string('Description of the device.', { default: '' }),
      options: field.keyValues('Options of the device.'),
      local: field.bool('Not replicated to other clusters.', { default: false }),
    },
    help: { synopsis: 'Enables and disables an audit device.' },
    sudo: true,
    effect: 'ordinary',
    onFullDisk: 'reserve',
    awaitsServingSites: true,
    target: (audit: AuditService, { path }) =>
      audit
        .list()
        .filter((device) => [path, `${path}/`].includes(device.path))
        .map(describe),
    update: {
      summary: 'Enable a device',
      response: returns.empty,
      checkLogged: (_fields, { data }) => (namesFile(data.options) ? FILE_RULES : undefined),
      handler: async (
        audit: AuditService,
        { path, type, description, options, local },
        { warn },
      ): Promise<undefined> => {
        if (!type) throw badRequest('missing type of the audit device');
        const warnings = await audit.enable(path, type, description, local, options ?? {});
        for (const warning of warnings) warn(warning);
      },
    },
    delete: {
      summary: 'Disable a device',
      response: returns.empty,
      handler: async (audit: AuditService, { path }, context): Promise<undefined> => {
        const before = audit.warnings;
        await audit.disable(path);
        for (const warning of audit.warnings) if (!before.includes(warning)) context.warn(warning);
      },
    },
  }),
  defineCorePath('audit-hash/:path+', {
    fields: { path: field.name('Name of the device.'), input: field.string('The string to hash.', { secret: true }) },
    help: { synopsis: 'Returns the HMAC of a string as an audit device logs it.' },
    update: {
      summary: 'Hash a string',
      runs: 'any',
      response: hashResponse,
      handler: (audit: AuditService, { path, input }) => {
        if (!input) throw badRequest('the "input" parameter is empty');
        return { alsoAtTopLevel: true, data: { hash: audit.hash(path, input) } };
      },
    },
  }),
  defineCorePath('config/auditing/request-headers', {
    fields: {},
    help: { synopsis: 'Lists the request headers that are audited.' },
    sudo: true,
    read: {
      summary: 'List audited headers',
      handler: (audit: AuditService): Response => ({ alsoAtTopLevel: true, data: { headers: audit.headers() } }),
    },
  }),
  defineCorePath('config/auditing/request-headers/:header', {
    fields: {
      header: field.name('Name of the header.', { spelling: 'folded', asWritten: true }),
      hmac: field.bool('Log the HMAC of the header values instead of the plaintext.', { default: false }),
    },
    help: { synopsis: 'Configures the auditing of a request header.' },
    // Hardening guides send value=true to have a header audited, which any write does.
    toleratedParameters: () => ['value'],
    sudo: true,
    effect: 'ordinary',
    read: {
      summary: 'Read the audit settings of a header',
      handler: (audit: AuditService, { header }): Response => {
        const headers = audit.headers();
        const lower = header.toLowerCase();
        if (!Object.hasOwn(headers, lower)) throw badRequest('Could not find header in config');
        return { alsoAtTopLevel: true, data: { [header]: headers[lower] } };
      },
    },
    update: {
      summary: 'Start auditing a header',
      response: returns.empty,
      handler: async (audit: AuditService, { header, hmac }): Promise<undefined> => {
        // The token of the caller is never a header to be written.
        if (['x-vault-token', 'authorization', 'cookie'].includes(header.toLowerCase()))
          throw badRequest(`header "${header}" cannot be audited`);
        checkHeaderName(header);
        await audit.setHeader(header, hmac);
      },
    },
    delete: {
      summary: 'Stop auditing a header',
      response: returns.empty,
      handler: async (audit: AuditService, { header }): Promise<undefined> => {
        await audit.setHeader(header, undefined);
      },
    },
  }),
];
