/**
 * Tells whether a command's last step only sends a signal, as in `dnsmasq --test && kill -HUP 1` or
 * `nginx -s reload`. Its exit code then says that the process exists, and nothing about the reload.
 * A request whose answer does not reach the exit code counts as a signal, too, as in
 * `rndc reload || true`. A script in a file cannot be seen from here.
 */

/** Each row has the names of programs, and the arguments with which they only send a signal. */
const SIGNALLERS: readonly (readonly [program: RegExp, args?: RegExp])[] = [
  [/^(?:kill|pkill|killall|s6-svc|svc|smbcontrol)$/],
  // nginx, httpd and Squid have many names. They parse the files, but do not wait for the server.
  [/^/, / (?:-s ?reload|-k ?(?:graceful|restart|reconf\w*)|--signal)[ =]/],
  [/^apache2?ctl$/, / (?:graceful|restart) /],
  [/^(?:postfix|dovecot|doveadm|monit|pg_ctl|pg_ctlcluster|pgpool|uwsgi)$/, / (?:--)?reload[ =]/],
  [/^nats-server$/, / -sl[ =]/],
  [/^psql$/, /pg_reload_conf/i],
  [/^start-stop-daemon$/, / (?:--stop|-K) /],
  [/^sv$/, / (?:h|hup|reload|1|2) /],
  [/^supervisorctl$/, / signal /],
  // Nearly all init scripts and units reload by a signal.
  [/^(?:service|rc-service|invoke-rc\.d|systemctl)$/, / (?:kill|reload|force-reload) /],
  [/^(?:node|perl|php|python|ruby)[\d.]*$/, /(?:\.|posix_)kill\b| kill[ (]/],
  // These servers answer "ok" before they read the files.
  [/^(?:unbound|nsd)-control$/, / reload/],
  // These programs exit with 0 for any answer.
  [/^(?:touch|socat|nc|ncat)$/],
  [/^curl$/, /^(?!.* (?:--fail|-[a-zA-Z]*f))/s],
];
const SHELLS = new Set(['sh', 'ash', 'bash', 'dash', 'ksh', 'zsh', 'su']);
/** Steps that learn nothing from the app. `kill -HUP 1 && echo done` still ends in a signal. */
const NEUTRAL = new Set(
  'fi done esac } : true false exit echo printf sleep date tee logger'.split(' '),
);
/** Words after which the step's program is yet to come. */
const LEADERS = new Set(
  'if then else do ! { exec command builtin env sudo doas runuser nice nohup timeout xargs busybox'.split(
    ' ',
  ),
);
/** These take an operand first, as in `gosu postgres pg_ctl` or `sudo -u app kill`. */
const LEADERS_WITH_OPERAND = new Set(
  'gosu su-exec setuidgid s6-setuidgid chroot flock -u -g'.split(' '),
);
/** An option, a number, an assignment or a redirection. */
const NO_PROGRAM = /^(?:[-\d<>]|\w+=)/;

export function endsInSignal(command: readonly string[]): boolean {
  const [path, ...words] = findLastStep(command);
  // All steps are neutral, as in `echo r >/run/uwsgi.fifo`.
  if (path === undefined) return command.length > 0;
  const name = path.startsWith('/etc/init.d/') ? 'service' : baseName(path);
  const line = ` ${words.join(' ')} `;
  return SIGNALLERS.some(([program, args]) => program.test(name) && (args?.test(line) ?? true));
}

const ONLY_KILL =
  /^(?:[\w/]*sh -[a-z]*c )?(?:[\w/]*\/)?(?:kill|pkill|killall)(?: [-\w./]+| "?\$\((?:cat [-\w./]+\.pid|pidof [-\w. ]+)\)"?)+$/;

/** Such a command reads no config, so a read while it runs is that of the app. */
export function isOnlyKill(command: readonly string[]): boolean {
  return ONLY_KILL.test(command.join(' ').trim());
}

/** Returns the program and the arguments of the last step that is not neutral, or no words. */
function findLastStep(words: readonly string[]): readonly string[] {
  const names = words.map(baseName);
  const start = words.findIndex((word, i) => {
    const [name = '', previous = ''] = [names[i], names[i - 1]];
    const isLeader = LEADERS.has(name) || LEADERS_WITH_OPERAND.has(name);
    return !NO_PROGRAM.test(word) && !isLeader && !LEADERS_WITH_OPERAND.has(previous);
  });
  const program = names[start];
  if (program === undefined || NEUTRAL.has(program)) return [];
  const flag = words.findIndex((it, i) => i > start && /^-[a-z]+$/.test(it) && it.includes('c'));
  if (!SHELLS.has(program) || flag === -1) return words.slice(start);
  const script = words.slice(flag + 1).find((it) => !it.startsWith('-')) ?? '';
  const steps = splitSteps(script);
  const found = steps.map((step) => findLastStep(step.words));
  const last = found.findLastIndex(({ length }) => length > 0);
  if (last === -1) return [];
  const options = [words.slice(start, flag + 1), ...found.filter(([name]) => name === 'set')];
  return hidesFailure(steps.slice(last), options.flat().join(' ')) ? [] : (found[last] ?? []);
}

/** `end` is the operator after the step, such as `&&`, with any line breaks and brackets. */
type Step = { readonly words: string[]; end: string };

const NEVER_FAILS = /^(?::|true|echo|printf|sleep|date|tee|logger|exit 0)(?: |$)/;

/** Whether the script exits with 0 if the first of these steps fails. The others are neutral. */
function hidesFailure(steps: readonly Step[], shellOptions: string): boolean {
  // A later `exit $?` or `fi` may pass the failure on.
  if (!steps.slice(1).every(({ words }) => NEVER_FAILS.test(words.join(' ')))) return false;
  const exitsOnFailure = / -[a-z]*e|errexit/.test(shellOptions);
  return steps.some(({ end }, i) => {
    const operator = end.replace(/[^&|]/g, '');
    if (operator === '|') return i === 0 && !shellOptions.includes('pipefail');
    if (operator === '') return i < steps.length - 1 && !exitsOnFailure;
    return operator !== '&&';
  });
}

function baseName(word: string): string {
  return word.slice(word.lastIndexOf('/') + 1);
}

/** An escape, a quote, a comment, the start of a substitution, a redirection, or one character. */
const TOKEN = /\\.|'[^']*'|"(?:\\.|[^"\\])*"|`[^`]*`|(?<![^\s;])#[^\n]*|\$\(|[<>]&|&>|./gs;

/** Returns the steps of a shell script, without their `$(…)`. */
function splitSteps(script: string): readonly Step[] {
  const steps: Step[] = [];
  let word = '';
  let depth = 0;
  for (const [token] of `${script}\n`.matchAll(TOKEN)) {
    if (token === '$(' || (token === '(' && depth > 0)) depth += 1;
    else if (depth > 0) depth -= token === ')' ? 1 : 0;
    else if (/^(?:[\s;&|()]|\\\n)$/.test(token)) {
      if (word !== '' && steps.at(-1)?.end !== '') steps.push({ words: [], end: '' });
      const step = steps.at(-1);
      if (word !== '') step?.words.push(word);
      word = '';
      if (step !== undefined && /^[\n;&|()]$/.test(token)) step.end += token;
    } else if (!/^#./.test(token)) word += token.replace(/^["'\\]|["']$/g, '');
  }
  return steps;
}
