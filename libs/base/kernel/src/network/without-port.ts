/** The IP address in `10.0.0.1:80`, `[::1]:80` or `[::1]`. Other text is returned unchanged; nothing is validated. */
export function withoutPort(text: string): string {
  const [, bracketed, ipv4, port = '0'] = /^(?:\[([^\]]+)\]|([\d.]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  return Number(port) > 65_535 ? text : (bracketed ?? ipv4 ?? text);
}
