import type { ReactElement } from 'react';

/** 16 × 16, one stroke width. The marks of environments are filled by how much is at stake. */
const SHAPES = {
  coffer:
    'M1.7 1.7h12.6v12.6H1.7zM5.2 5.2h5.6v5.6H5.2zM1.7 1.7l3.5 3.5M14.3 1.7l-3.5 3.5M1.7 14.3l3.5-3.5M14.3 14.3l-3.5-3.5',
  overview: 'M1.5 8.5h3l2-5 3 9 2-4h3',
  projects: 'M2 3h4.5L8 5h6v8H2z',
  secrets: 'M2 11a3 3 0 1 0 6 0a3 3 0 1 0-6 0M7.2 8.8 13.5 2.5M11 5l2.3 2.3M8.9 7.1l1.6 1.6',
  certificates:
    'M3.5 3h9A1.5 1.5 0 0 1 14 4.5v8a1.5 1.5 0 0 1-1.5 1.5h-9A1.5 1.5 0 0 1 2 12.5v-8A1.5 1.5 0 0 1 3.5 3zM2 6.5h12M5.2 1.5V4M10.8 1.5V4M5.5 10l1.7 1.7L10.5 8.6',
  sessions: 'M1.8 8a6.2 6.2 0 1 0 12.4 0a6.2 6.2 0 1 0-12.4 0M8 4.4V8l2.5 1.6',
  access: 'M1.8 8a6.2 6.2 0 1 0 12.4 0a6.2 6.2 0 1 0-12.4 0M3.7 3.7l8.6 8.6',
  audit: 'M3 2h7l3 3v9H3zM5.5 6.5h3M5.5 9h5M5.5 11.5h5',
  policies: 'M2 3.5h12M2 8h7M2 12.5h5M11 11.2l1.6 1.6 2.4-3',
  engines: 'M2 2.5h5v5H2zM9 2.5h5v5H9zM2 9.5h5v4H2zM9 9.5h5v4H9z',
  import: 'M8 1.8v7.4M5 6.4l3 3 3-3M2.5 9.5v3A1.5 1.5 0 0 0 4 14h8a1.5 1.5 0 0 0 1.5-1.5v-3',
  snapshots: 'M2 4.5h3l1-1.7h4l1 1.7h3v8.3H2zM5.6 8.5a2.4 2.4 0 1 0 4.8 0a2.4 2.4 0 1 0-4.8 0',
  identity: 'M5.3 5a2.7 2.7 0 1 0 5.4 0a2.7 2.7 0 1 0-5.4 0M2.8 14c0-2.8 2.3-4.4 5.2-4.4s5.2 1.6 5.2 4.4',
  mfa: 'M5.3 1.8h5.4A1.3 1.3 0 0 1 12 3.1v9.8a1.3 1.3 0 0 1-1.3 1.3H5.3A1.3 1.3 0 0 1 4 12.9V3.1a1.3 1.3 0 0 1 1.3-1.3zM6.2 7.4l1.3 1.3 2.4-2.7M7.3 12h1.4',
  approvals: 'M1.8 8a6.2 6.2 0 1 0 12.4 0a6.2 6.2 0 1 0-12.4 0M5.2 8.2l2 2 3.7-4.1',
  devices: 'M2 2.8h12v4.4H2zM2 8.8h12v4.4H2zM4.3 5h1M4.3 11h1',
  webhooks: 'M14 2 2 6.8l4.8 2.4L9.2 14zM14 2 6.8 9.2',
  namespaces: 'M2 2h5v3.5H2zM9 6.3h5v3.2H9zM9 11h5v3.2H9zM4.5 5.5v7.1H9M4.5 7.9H9',
  quotas: 'M3.2 13a6.2 6.2 0 1 1 9.6 0zM8 9.6l2.6-3.4',
  plugins: 'M6 1.8V5M10 1.8V5M4 5h8v2.8a4 4 0 0 1-8 0zM8 11.8v2.4',
  replication: 'M2.5 5h11M11 2.5 13.5 5 11 7.5M13.5 11h-11M5 8.5 2.5 11 5 13.5',
  search: 'M2.4 7a4.6 4.6 0 1 0 9.2 0a4.6 4.6 0 1 0-9.2 0M10.5 10.5l3.7 3.7',
  copy: 'M7 5.5h5.5A1.5 1.5 0 0 1 14 7v5.5a1.5 1.5 0 0 1-1.5 1.5H7a1.5 1.5 0 0 1-1.5-1.5V7A1.5 1.5 0 0 1 7 5.5zM3 10.5H2V3.3C2 2.6 2.6 2 3.3 2h7.2v1',
  lock: 'M4.3 7h7.4A1.3 1.3 0 0 1 13 8.3v4.4a1.3 1.3 0 0 1-1.3 1.3H4.3A1.3 1.3 0 0 1 3 12.7V8.3A1.3 1.3 0 0 1 4.3 7zM5.2 7V4.8a2.8 2.8 0 0 1 5.6 0V7',
  tools: 'M2 5.5h12v8H2zM5.5 5.5v-3h5v3M2 9h12M8 8v2.2',
  plus: 'M8 3v10M3 8h10',
  menu: 'M2 4.5h12M2 8h12M2 11.5h12',
  down: 'm4.5 6.3 3.5 3.5 3.5-3.5',
  right: 'm6 3.5 4.5 4.5L6 12.5',
  passkey:
    'M3.4 4.6a2.6 2.6 0 1 0 5.2 0a2.6 2.6 0 1 0-5.2 0M1.5 13.5c0-2.8 2-4.6 4.5-4.6.9 0 1.7.2 2.4.6M12 14v-3.6M12 12.4h1.7M10.2 8.6a1.8 1.8 0 1 0 3.6 0a1.8 1.8 0 1 0-3.6 0',
  warn: 'M8 2 14.5 13.5h-13zM8 6.3v3.4M8 11.3v.6',
  system: 'M2.3 8a5.7 5.7 0 1 0 11.4 0a5.7 5.7 0 1 0-11.4 0M8 2.3v11.4',
  light:
    'M5.1 8a2.9 2.9 0 1 0 5.8 0a2.9 2.9 0 1 0-5.8 0M8 1.3v1.4M8 13.3v1.4M1.3 8h1.4M13.3 8h1.4M3.3 3.3l1 1M11.7 11.7l1 1M3.3 12.7l1-1M11.7 4.3l1-1',
  dark: 'M13.5 9.7A5.9 5.9 0 0 1 6.3 2.5a5.9 5.9 0 1 0 7.2 7.2z',
} as const;

const FILLED = { full: 'M3.5 13v-3M8 13V6.5M12.5 13V3', half: 'M3.5 13v-3M8 13V6.5', empty: 'M3.5 13v-3' } as const;

export type Stake = keyof typeof FILLED;
export type IconName = keyof typeof SHAPES;

/** @param label what it says to who does not see it; left out where a text beside it says the same */
export function Icon({ name, label }: { readonly name: IconName; readonly label?: string }): ReactElement {
  const spoken = label === undefined ? { 'aria-hidden': true } : { role: 'img', 'aria-label': label };
  return (
    <svg className="i" viewBox="0 0 16 16" {...spoken}>
      <path d={SHAPES[name]} />
    </svg>
  );
}

/** How much is at stake in an environment, without colour. */
export function StakeMark({ stake }: { readonly stake: Stake }): ReactElement {
  return (
    <svg className="i" viewBox="0 0 16 16" aria-hidden="true">
      <path d={FILLED.full} strokeWidth={2.4} opacity={0.25} />
      <path d={FILLED[stake]} strokeWidth={2.4} />
    </svg>
  );
}
