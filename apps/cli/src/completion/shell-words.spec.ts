import { shellReplies, shellWords } from './shell-words.ts';

const replies = (shell: 'bash' | 'zsh' | 'fish', typed: string, candidates: string[], replaced?: string) =>
  shellWords(typed).flatMap((word) => shellReplies(shell, word, candidates, replaced));

describe('words of a shell', () => {
  it('lose their quotes and escapes', () => {
    const words = shellWords(String.raw` a\ b  -x="c 'd" '' '\e f`);
    expect(words.map(({ text }) => text)).toEqual(['a b', "-x=c 'd", '', '\\e f']);
  });

  it('are escaped for the shells that insert them as they are', () => {
    const names = ['a$(b)', 'a b', 'aé', 'a\nb', 'a\u001b[2J', 'a\\'];
    expect(replies('bash', 'a', names)).toEqual(['a\\$\\(b\\)', 'a\\ b', 'aé']);
    expect(replies('zsh', 'a', names)).toEqual(['a\\$\\(b\\)', 'aé']);
    expect(replies('fish', 'a', names)).toEqual(['a$(b)', 'a b', 'aé']);
  });

  it('never end an open quote, nor complete a typed backslash', () => {
    expect(replies('bash', '"a', ['a b', 'a"b', 'a$b', 'a`b`'], 'a')).toEqual(['a b']);
    expect(replies('bash', 'a\\', ['a;b'])).toEqual(['a\\;b']);
  });
});
