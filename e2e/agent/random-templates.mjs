/** Templates by chance, over the data of `vectors.json` in `libs/base/go-template`: most are well formed, some are damaged. */

const FIELDS =
  '. $ .s .e .u .n .z .neg .f .big .small .t .no .nil .l .el .m .m.a .m.c.d .m.c.k .em .ll .lm .bin .missing $.s $.n $.l $.m $x $x.a';
const CONSTANTS =
  '0 1 2 3 -1 0x10 0o7 1_0 1.0 2.5 1e3 -0.0 2i 1-0.5i 0x_1.8p1 \'a\' true false nil "" "a" "b" "é\\n" "\\xff<" `r\\n`';
const OPERANDS = `${FIELDS} ${CONSTANTS}`.split(' ');
/** With the usual number of arguments. */
const FUNCTIONS = Object.entries({
  ...{ and: 2, or: 3, not: 1, eq: 2, ne: 2, lt: 2, le: 2, gt: 2, ge: 2, len: 1, index: 2 },
  ...{ print: 3, println: 2, html: 1, js: 1, urlquery: 1 },
});
const TEXTS = ['', 'a', ' ', '\n', ' b\t', 'ü', '{', '}}'];
const RANGED = ['.l', '.el', '.m', '.em', '.ll', '.lm', '.nil', '.missing', '3', '.', '$.l', '$.m'];

/** @param {import('../../libs/testing/dist/index.js').SeededRandom} random @returns {string} */
export function randomTemplate(random) {
  const some = (count, make) => Array.from({ length: count }, make);
  const operand = (depth) => (depth > 0 && random.chance(200) ? `(${pipeline(depth - 1)})` : random.pick(OPERANDS));
  const directive = () =>
    `%${random.pick(['', '', '', '+', '-', '#', '0', ' '])}${random.pick(['', '', '5', '.2', '8.3'])}${random.pick([...'vvsdqxXobcUefgtT%'])}`;
  function call(depth, piped) {
    // Go's `slice` refuses bounds that come from a map or a list, and ours takes them: here they are constants.
    if (piped === 0 && random.chance(50))
      return `slice ${operand(depth)} ${some(random.below(3), () => random.below(4)).join(' ')}`;
    const [name, count] = random.chance(150) ? [`printf "${directive()}"`, 1] : random.pick(FUNCTIONS);
    const given = count - piped + (random.chance(100) ? random.between(-1, 1) : 0);
    return [name, ...some(Math.max(given, 0), () => operand(depth))].join(' ');
  }
  function pipeline(depth) {
    const first = random.chance(500) ? operand(depth) : call(depth, 0);
    return random.chance(250) ? `${first} | ${call(depth, 1)}` : first;
  }
  const action = (text) => `${random.pick(['{{', '{{ ', '{{- '])}${text}${random.pick(['}}', ' }}', ' -}}'])}`;
  const list = (depth, isInRange) =>
    some(random.between(1, 2), () => random.pick(TEXTS) + node(depth, isInRange)).join('');
  function node(depth, isInRange) {
    const kind = random.pick(depth > 0 ? ['print', 'set', 'if', 'with', 'range', 'other'] : ['print', 'print', 'set']);
    if (kind === 'print') return action(pipeline(1));
    if (kind === 'set') return action(`$x ${random.pick([':=', '='])} ${pipeline(1)}`);
    if (kind === 'other')
      return action(
        random.pick(['/* no */', `template "t" ${operand(0)}`, ...(isInRange ? ['break', 'continue'] : [])]),
      );
    const isRange = kind === 'range';
    const head = isRange ? random.pick(['', '$x := ', '$i, $x := ', '$x = ']) + random.pick(RANGED) : pipeline(1);
    const word = !isRange && random.chance(300) ? `else ${kind} ${pipeline(0)}` : 'else';
    const otherwise = random.chance(400) ? action(word) + list(depth - 1, isInRange) : '';
    return action(`${kind} ${head}`) + list(depth - 1, isInRange || isRange) + otherwise + action('end');
  }
  const body = list(2, false);
  const lost = random.chance(50) ? random.below(body.length) : body.length;
  return `{{define "t"}}[{{.}}]{{end}}{{$x := .m}}${body.slice(0, lost)}${body.slice(lost + 1)}`;
}
