import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { copiesOf } from '../../api/copies.ts';
import type { Data } from '@coffer/api-types';
import { PageHead } from '../../parts/page-head.tsx';
import { Well } from '../../parts/well.tsx';
import { Loaded } from '../admin/loaded.tsx';
import { Facts } from '../admin/table.tsx';
import { MountSettings } from '../engines/settings/mount-settings.tsx';

/** `/oidc-provider`. */
export const OidcProvider = (): ReactElement => (
  <>
    <PageHead title="OIDC provider" copies={copiesOf({ path: 'identity/oidc/provider', does: 'list' })}>
      <p>Applications sign their users in through Coffer. Each needs a client, and the issuer URL of a provider.</p>
    </PageHead>
    <MountSettings mount="identity/" type="identity" isOptional={false} />
  </>
);

/** The ID and secret of an OIDC client. The secret is read again when it is revealed, and never cached. */
export function ClientCredentials({ name }: { readonly name: string }): ReactElement {
  const path = `identity/oidc/client/${name}`;
  const read = (): Promise<Data<'GET identity/oidc/client/{name}'>> =>
    askData('GET identity/oidc/client/{name}', { name });
  const query = useQuery({
    queryKey: ['oidc-client', path],
    queryFn: () => read().then((client) => ({ id: client.client_id, hasSecret: Boolean(client.client_secret) })),
    gcTime: 0,
  });
  const secret = <Well label="the client secret" read={async () => (await read()).client_secret ?? ''} />;
  return (
    <div className="form settings-form">
      <Loaded query={query} path={path}>
        {({ id, hasSecret }) => (
          <Facts facts={{ 'Client ID': <code>{id}</code>, 'Client secret': hasSecret ? secret : 'None' }} />
        )}
      </Loaded>
    </div>
  );
}
