import { returns, schema } from '@coffer/sdk';
import { mountShape, publicMountShape } from '../mounts/responses.ts';

export const visibleMountShape = {
  ...schema.partial(mountShape),
  ...publicMountShape,
  canonical_type: schema.string('The type for which `type` is an alias.').optional(),
};

export const mountsResponse = returns.data({
  secret: schema.record('Secrets engines, by path.', visibleMountShape),
  auth: schema.record('Auth methods, by path.', visibleMountShape),
});

export const mountResponse = returns.data({
  ...mountShape,
  path: schema.string('Path of the mount.'),
  token_has_use_limit: schema
    .bool('Set if optional requests would spend the uses of the token. Only with `X-Coffer-Details: true`.')
    .optional(),
});

const rule = schema
  .object('A rule, with its restrictions.', { capabilities: schema.strings('Its capabilities.') })
  .open();

export const aclResponse = returns.data({
  root: schema.bool('Whether the token is a root token.'),
  exact_paths: schema.record('Rules for exact paths.', rule).optional(),
  glob_paths: schema.record('Rules for prefixes and patterns.', rule).optional(),
  chroot_namespace: schema.string('The namespace to which the listener is confined.'),
});
