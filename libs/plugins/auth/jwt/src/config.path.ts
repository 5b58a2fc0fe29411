import { definePath, field } from '@coffer/sdk';
import type { FieldValues, Response } from '@coffer/sdk';
import { KEYS_MAX, isSigningAlgorithm } from '@coffer/jwt-keys';
import { tryConfig } from './check-config.ts';
import { configs } from './config.ts';
import type { Config, KeySetPlace } from './config.ts';
import { pairsIn } from './jwks-pairs.ts';
import type { JwtMount } from './jwt-mount.ts';
import { describeProvider } from './provider-config.ts';

export const configFields = {
  oidc_discovery_url: field.string(
    'Name of an OpenID provider, without ".well-known/openid-configuration"; it says where its keys are.',
  ),
  oidc_discovery_ca_pem: field.string("Certificates of the authorities that the provider's server may have, in PEM."),
  oidc_client_id: field.string('What the provider calls this server, for logins with a browser.'),
  oidc_client_secret: field.string('The secret that belongs to the client id.', { secret: true }),
  oidc_response_mode: field.string("How the provider answers a browser: 'query' or 'form_post'."),
  oidc_response_types: field.commaStrings("What the provider answers: 'code' (the default) or 'id_token'."),
  jwks_url: field.string('Where the keys of the issuer are, as a key set.'),
  jwks_ca_pem: field.string('Certificates of the authorities that the server of the keys may have, in PEM.'),
  jwks_pairs: field.slice('Several key sets: a list of objects with jwks_url and jwks_ca_pem.'),
  default_role: field.lowerCaseString('The role of logins that name none.'),
  jwt_validation_pubkeys: field.commaStrings('Public keys of the issuer, in PEM.', {
    itemsMax: KEYS_MAX,
    display: { editType: 'textarea' },
  }),
  jwt_supported_algs: field.commaStrings('Algorithms that signatures may have; all that are safe if left out.'),
  bound_issuer: field.string("What the claim 'iss' of tokens must be."),
  provider_config: field.map('What is special about the provider: `provider` names it.'),
  override_allowed_server_names: field.commaStrings('Names that certificates may have in place of those in the URLs.'),
  namespace_in_state: field.bool('Whether the namespace of a login goes through the provider within the state.'),
  unsupported_critical_cert_extensions: field.commaStrings(
    "OIDs of critical extensions to ignore in the provider's TLS certificate.",
    {
      noEffect: 'a TLS certificate with an unknown critical extension is always rejected',
    },
  ),
  skip_jwks_validation: field.bool('Stores the configuration also where the provider does not answer now.'),
};

export type ConfigFields = FieldValues<typeof configFields>;

/** As it would be stored. */
function configOf(sent: ConfigFields, before: Config | undefined, revision: string): Config {
  const pairs = pairsIn(sent.jwks_pairs);
  const single: KeySetPlace[] = sent.jwks_url ? [{ url: sent.jwks_url, caPem: sent.jwks_ca_pem ?? '' }] : [];
  return {
    revision,
    discoveryUrl: sent.oidc_discovery_url ?? '',
    discoveryCaPem: sent.oidc_discovery_ca_pem ?? '',
    clientId: sent.oidc_client_id ?? '',
    clientSecret: sent.oidc_client_secret ?? '',
    responseMode: sent.oidc_response_mode ?? '',
    responseTypes: sent.oidc_response_types ?? [],
    keySets: [...single, ...pairs],
    inPairs: pairs.length > 0,
    publicKeys: sent.jwt_validation_pubkeys ?? [],
    algorithms: (sent.jwt_supported_algs ?? []).filter(isSigningAlgorithm),
    boundIssuer: sent.bound_issuer ?? '',
    defaultRole: sent.default_role ?? '',
    provider: sent.provider_config ?? {},
    serverNames: sent.override_allowed_server_names ?? [],
    namespaceInState: sent.namespace_in_state ?? before?.namespaceInState ?? true,
    unusedCaPem: sent.jwks_url ? '' : (sent.jwks_ca_pem ?? ''),
    ignoredExtensions: sent.unsupported_critical_cert_extensions ?? [],
  };
}

/** Without the secret. */
function describe(config: Config): Record<string, unknown> {
  const [single] = config.inPairs ? [] : config.keySets;
  return {
    oidc_discovery_url: config.discoveryUrl,
    oidc_discovery_ca_pem: config.discoveryCaPem,
    oidc_client_id: config.clientId,
    oidc_response_mode: config.responseMode,
    oidc_response_types: config.responseTypes,
    jwks_url: single?.url ?? '',
    jwks_ca_pem: single?.caPem ?? config.unusedCaPem ?? '',
    jwks_pairs: config.inPairs ? config.keySets.map(({ url, caPem }) => ({ jwks_url: url, jwks_ca_pem: caPem })) : [],
    default_role: config.defaultRole,
    jwt_validation_pubkeys: config.publicKeys,
    jwt_supported_algs: config.algorithms,
    bound_issuer: config.boundIssuer,
    provider_config: describeProvider(config.provider),
    unsupported_critical_cert_extensions: config.ignoredExtensions ?? [],
    override_allowed_server_names: config.serverNames,
    namespace_in_state: config.namespaceInState,
  };
}

export const configPath = definePath('config', {
  fields: configFields,
  help: {
    synopsis: 'Says whose tokens are taken.',
    description: 'Name an OpenID provider, a key set, or the public keys themselves: one of the three.',
  },
  read: {
    summary: 'The configuration, without the secret',
    // It asks the provider, which not every node may reach.
    runs: 'active',
    handler: async (engine: JwtMount, _fields, { view }): Promise<Response | undefined> => {
      const config = await configs.get(view);
      if (!config) return undefined;
      const failure = await engine.issuerOf(config).failure();
      const data = { ...describe(config), status: failure === undefined ? 'valid' : 'invalid' };
      return failure === undefined
        ? { data }
        : { data, warnings: [`failed to construct JWK validator: keyset configuration error: ${failure}`] };
    },
  },
  update: {
    summary: 'Set the configuration as a whole',
    handler: async (engine: JwtMount, sent, { view, warn }): Promise<undefined> => {
      const config = configOf(sent, await configs.get(view), engine.mount.random.uuid());
      const failure = await tryConfig(engine.mount, config, sent);
      if (failure !== undefined) warn(failure);
      if (config.unusedCaPem) warn('"jwks_ca_pem" has no effect without jwks_url');
      configs.put(view, config);
    },
  },
});
