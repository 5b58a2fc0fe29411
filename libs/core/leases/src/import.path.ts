import { coreContext, needRootToken } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { Secret } from '@coffer/kernel';
import { badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import type { LeaseService } from './lease-service.ts';

/** What another server gave out is renewed and revoked here from then on. */
export const importPath: PathDeclaration<LeaseService> = defineCorePath('leases/import', {
  fields: {
    lease_id: field.string('Its id, which begins with the path that gave it out.', { default: '' }),
    token: field.string('The token that got it: it ends with that.', { secret: true, default: '' }),
    type: field.string('The kind of secret, as the engine names it.', { default: '' }),
    internal: field.map('What the engine has to know to revoke it.', { secret: true, default: {} }),
    data: field.map('What was given out.', { secret: true, default: {} }),
    issue_time: field.time('When it was given out.'),
    last_renewal_time: field.time('When it was renewed last.'),
    expire_time: field.time('When it ends.'),
    ttl: field.duration('How long it was given for.', { default: 0 }),
    max_ttl: field.duration('How long it may live at most; as the mount says if 0.', { default: 0 }),
    renewable: field.bool('Whether it can be renewed.', { default: false }),
  },
  help: {
    synopsis: 'Takes over a lease of another server.',
    description: 'An existing lease is replaced only while its mount is staged.',
  },
  sudo: true,
  rootNamespaceOnly: true,
  update: {
    summary: 'Take over a lease',
    response: returns.empty,
    handler: async (leases: LeaseService, sent, context): Promise<undefined> => {
      // The engine does what `internal` says.
      needRootToken(context, 'bring leases');
      const { issue_time: issuedMs, expire_time: expiresMs } = sent;
      if (issuedMs === undefined || expiresMs === undefined) throw badRequest('expected issue_time and expire_time');
      await leases.takeOver(coreContext(context).transaction, {
        id: sent.lease_id,
        namespace: context.request.namespace,
        ...(sent.token === '' ? {} : { token: new Secret(sent.token) }),
        issuedMs,
        lastRenewedMs: sent.last_renewal_time ?? 0,
        expiresMs,
        renewable: sent.renewable,
        ttlSeconds: sent.ttl,
        maxTtlSeconds: sent.max_ttl,
        secret: { type: sent.type, internal: sent.internal, data: sent.data },
      });
    },
  },
});

export const forgetPath: PathDeclaration<LeaseService> = defineCorePath('leases/import/:lease_id+', {
  fields: { lease_id: field.name('ID of the lease.') },
  help: {
    synopsis: 'Deletes an imported lease that the source server has revoked.',
    description: 'Used by `coffer operator import`. The credential is not revoked.',
  },
  sudo: true,
  rootNamespaceOnly: true,
  delete: {
    summary: 'Delete a lease without revoking its credential',
    response: returns.empty,
    handler: async (leases: LeaseService, { lease_id: id }, context): Promise<undefined> => {
      needRootToken(context, 'delete imported leases');
      await leases.forget(coreContext(context).transaction, context.request.namespace, id);
    },
  },
});
