import { jsonxOf } from './jsonx.ts';

it('writes each kind of value, and members in the order of their names', () => {
  expect(jsonxOf({ type: 'request', auth: { ttl: 1.5, policies: ['a', [null]], allowed: true }, error: null })).toBe(
    '<json:object name="auth"><json:boolean name="allowed">true</json:boolean>' +
      '<json:array name="policies"><json:string>a</json:string><json:array><json:null /></json:array></json:array>' +
      '<json:number name="ttl">1.5</json:number></json:object>' +
      '<json:null name="error" /><json:string name="type">request</json:string>',
  );
});

it('lets no name or text be an element, a line or a command', () => {
  expect(jsonxOf({ '"><a': '</b>\n$(c)`d`&\0\ud800\uffffä😀' })).toBe(
    '<json:string name="&#34;&#62;&#60;a">' +
      '&#60;/b&#62;&#10;&#36;&#40;c&#41;&#96;d&#96;&#38;\ufffd\ufffd\ufffdä😀</json:string>',
  );
});
