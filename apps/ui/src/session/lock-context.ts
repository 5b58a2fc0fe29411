import { createContext } from 'react';

/** Ends the session in all tabs. The shell provides it. */
export const LockContext = createContext<(() => void) | undefined>(undefined);
