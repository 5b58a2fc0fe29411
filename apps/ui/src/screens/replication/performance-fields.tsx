import type { ReactElement } from 'react';

/** The fields of a performance secondary's activation token. */
export interface PerformanceSettings {
  readonly max_staleness: string;
  readonly local_logins: string;
  readonly force: boolean;
}

const DEFAULTS: PerformanceSettings = { max_staleness: '30s', local_logins: '', force: false };

interface Props {
  /** Undefined for a DR secondary. */
  readonly value: PerformanceSettings | undefined;
  readonly set: (value: PerformanceSettings | undefined) => void;
}

/** Chooses whether a new secondary serves clients, and how. */
export function PerformanceFields({ value, set }: Props): ReactElement {
  return (
    <>
      <label className="check">
        <input
          type="checkbox"
          checked={value !== undefined}
          onChange={({ target }) => set(target.checked ? DEFAULTS : undefined)}
        />
        Performance secondary: it serves reads, and forwards the rest
      </label>
      {value && (
        <>
          <label className="field">
            Maximum staleness: how long it serves, also revoked tokens, without this cluster
            <input
              value={value.max_staleness}
              onChange={({ target }) => set({ ...value, max_staleness: target.value })}
            />
          </label>
          <label className="field">
            Auth methods whose batch logins it serves (optional)
            <input
              placeholder="auth/approle, auth/jwt"
              value={value.local_logins}
              onChange={({ target }) => set({ ...value, local_logins: target.value })}
            />
          </label>
          <label className="check">
            <input
              type="checkbox"
              checked={value.force}
              onChange={({ target }) => set({ ...value, force: target.checked })}
            />
            Force: local mounts are copied and served there, too
          </label>
        </>
      )}
    </>
  );
}
