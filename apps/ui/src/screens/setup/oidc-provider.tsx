import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { copiesOf } from '../../api/copies.ts';
import { sendForData } from '../../engines/stored-object.ts';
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
    <MountSettings mount="identity/" type="identity" />
  </>
);

interface Client {
  readonly client_id: string;
  readonly client_secret?: string;
}

/** The ID and secret of an OIDC client. The secret is read again when it is revealed, and never cached. */
export function ClientCredentials({ path }: { readonly path: string }): ReactElement {
  const read = (): Promise<Client> => sendForData<Client>('GET', path);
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
