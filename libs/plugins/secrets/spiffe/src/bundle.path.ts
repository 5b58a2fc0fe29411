import { publicKeys } from '@coffer/signed-claims';
import { definePath } from '@coffer/sdk';
import type { MountContext, Response } from '@coffer/sdk';
import { ALGORITHMS } from './config.path.ts';
import { issuerOf } from './mint.path.ts';
import { configs } from './records.ts';

/** JSON for anybody, who may keep it for a while. */
const publicAnswer = (body: object, maxAgeSeconds: number): Response => ({
  raw: {
    status: 200,
    contentType: 'application/json',
    body: JSON.stringify(body),
    headers: { 'cache-control': `max-age=${String(maxAgeSeconds)}` },
  },
});

export const bundlePath = definePath('trust_bundle/web', {
  fields: {},
  help: { synopsis: 'Returns the SPIFFE trust bundle. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'The trust bundle',
    handler: async (_: MountContext, __, { view, nowMs }) => {
      const config = await configs.get(view);
      if (!config) return undefined;
      const { keys, refreshHintSeconds } = config;
      // SPIFFE Trust Domain and Bundle, section 4.
      const bundle = {
        keys: publicKeys(keys, nowMs).map((key) => ({ ...key, use: 'jwt-svid' })),
        // The time of the last change: that of the next one may come nearer.
        spiffe_sequence: Math.floor(keys.nextRotationMs / 1000) - keys.rotationPeriodSeconds,
        spiffe_refresh_hint: refreshHintSeconds,
      };
      return publicAnswer(bundle, refreshHintSeconds);
    },
  },
});

export const discoveryPath = definePath('.well-known/openid-configuration', {
  fields: {},
  help: { synopsis: 'Returns the OIDC discovery document. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'The discovery document',
    runs: 'active',
    handler: async (mount: MountContext, __, context) => {
      const config = await configs.get(context.view);
      if (!config) return undefined;
      const issuer = issuerOf(mount, config, context);
      const body = {
        issuer,
        jwks_uri: `${issuer}/.well-known/keys`,
        response_types_supported: ['id_token'],
        subject_types_supported: ['public'],
        id_token_signing_alg_values_supported: ALGORITHMS,
      };
      return publicAnswer(body, config.refreshHintSeconds);
    },
  },
});

export const keysPath = definePath('.well-known/keys', {
  fields: {},
  help: { synopsis: 'Returns the public keys as a JWKS. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'The public keys',
    handler: async (_: MountContext, __, { view, nowMs }) => {
      const config = await configs.get(view);
      return config && publicAnswer({ keys: publicKeys(config.keys, nowMs) }, config.refreshHintSeconds);
    },
  },
});
