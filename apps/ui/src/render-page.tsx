import { StrictMode } from 'react';
import type { ReactElement } from 'react';
import { createRoot } from 'react-dom/client';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { watchActivity } from './api/activity.ts';
import { ApiError } from './api/api-error.ts';
import { followWrites, hashWithNamespace } from './api/freshness.ts';
import { ignoreRepeatedInput } from './api/repeated-input.ts';
import { applyScheme } from './look/scheme.ts';
import './look/tokens.css';
import './look/base.css';
import './look/controls.css';
import './look/content.css';
import './look/shell.css';
import './look/gate.css';

watchActivity();
ignoreRepeatedInput();

/** A leader that was lost has a successor within seconds. */
const TRIES_MAX = 8;

const queries = new QueryClient({
  defaultOptions: {
    queries: {
      retry: (tries, error) => error instanceof ApiError && error.isPassing && tries < TRIES_MAX,
      retryDelay: 1000,
      queryKeyHashFn: hashWithNamespace,
      // A browser without a network still reaches a server on the same machine.
      networkMode: 'always',
    },
    mutations: { networkMode: 'always' },
  },
});
followWrites(queries);

export function renderPage(page: ReactElement): void {
  const root = document.getElementById('root');
  if (!root) throw new Error('index.html has no #root');
  applyScheme();
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={queries}>{page}</QueryClientProvider>
    </StrictMode>,
  );
}
