export { hearBrowser } from './hear-browser.ts';
export type { ListenPlace, Sent, TerminalLogin } from './hear-browser.ts';
export { sendToBrowser, terminalSettings } from './send-to-browser.ts';
export type { TerminalSettings } from './send-to-browser.ts';
