import { h, show } from './dom.mjs';
import { ask } from './live.mjs';

const LABELS = {
  approve: 'Approve',
  pause: 'Pause',
  resume: 'Resume',
  promote: 'Promote',
  abort: 'Abort',
  retry: 'Retry',
  undo: 'Undo',
  freeze: 'Freeze',
  unfreeze: 'Unfreeze',
};

const QUESTIONS = { required: 'Why should it go well now?', optional: 'Why? (optional, others see it)' };

/** The actions of the chosen policy. */
let known = { key: '', offers: [] };
/** A slow answer must not replace the answer to a later question. */
const questions = { asked: 0, answered: 0 };

/** Fetches the policy's actions. `onNews` is called if the list has changed. */
export async function learnOfferedActions({ namespace, name }, onNews) {
  const key = `${namespace}/${name}`;
  const number = ++questions.asked;
  try {
    const response = await ask(`/actions?${new URLSearchParams({ namespace, policy: name })}`);
    const actions = response.ok ? await response.json() : [];
    if (number < questions.answered) return;
    questions.answered = number;
    const isNews = JSON.stringify(known) !== JSON.stringify({ key, offers: actions });
    known = { key, offers: actions };
    if (isNews) onNews();
  } catch {
    // The page already shows that the server is unreachable.
  }
}

/** Resume reuses the element of Pause, so the button keeps the focus. */
const KEYS = { resume: 'pause', unfreeze: 'freeze' };

/** Renders a button for each action. An unavailable button explains itself when pressed. Missing rights are also listed below the buttons. */
export function buttons({ namespace, name }) {
  if (known.key !== `${namespace}/${name}`) return null;
  const missingRights = new Set(known.offers.filter(({ hasRight }) => !hasRight).map((it) => it.whyUnavailable));
  return h(
    'div.deeds',
    { role: 'group', 'aria-label': 'Actions', 'data-key': 'deeds' },
    known.offers.map((action) =>
      h(
        'button',
        {
          type: 'button',
          'data-key': KEYS[action.name] ?? action.name,
          'data-deed': action.name,
          'aria-disabled': action.whyUnavailable === null ? null : 'true',
          title: action.whyUnavailable ?? action.effect,
        },
        LABELS[action.name],
      ),
    ),
    missingRights.size > 0 && h('p.muted', {}, [...missingRights].join(' ')),
  );
}

/** Shows the effect of the action, and runs the action if the user confirms. */
export function offer({ namespace, name }, actionName) {
  const action = known.offers.find((it) => it.name === actionName);
  const dialog = document.getElementById('deed');
  const args = action.reason === 'required' ? [...action.args, "--reason '…'"] : action.args;
  const command = `kubectl reload ${args.join(' ')}${['freeze', 'unfreeze'].includes(action.name) ? '' : ` -n ${namespace}`}`;
  const close = h('button', { type: 'button', 'data-close': true }, action.whyUnavailable === null ? 'Cancel' : 'Close');
  const act = h(`button.act${['abort', 'undo', 'freeze'].includes(action.name) ? '.grave' : ''}`, { type: 'submit' }, LABELS[action.name]);
  const reason = h('input', { id: 'reason', maxlength: '180', autocomplete: 'off', required: action.reason === 'required' });
  const statusLine = h('p.said', { role: 'status' });
  const form = h(
    'form',
    {},
    h('h2', { id: 'deed-title' }, `${LABELS[action.name]} ${['freeze', 'unfreeze'].includes(action.name) ? namespace : name}`),
    h('p', {}, action.whyUnavailable ?? action.effect),
    action.whyUnavailable === null && [
      action.reason !== 'none' && [h('label', { for: 'reason' }, QUESTIONS[action.reason]), reason],
      h('p.muted', {}, 'The same in a terminal:'),
      h('code.command', {}, command),
    ],
    statusLine,
    h('div.answer', {}, close, action.whyUnavailable === null && act),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    act.disabled = true;
    show(statusLine, 'The operator is told…');
    void done({ namespace, policy: name, name: action.name, effect: action.effect, target: action.target, why: reason.value }).then(
      (outcome) => {
        show(statusLine, outcome);
        act.remove();
        close.textContent = 'Close';
        close.focus();
      },
    );
  });
  dialog.replaceChildren(form);
  dialog.showModal();
}

async function done(agreed) {
  try {
    const response = await ask('/act', { method: 'POST', body: JSON.stringify(agreed) });
    const { stdout = '', stderr = [], message = '' } = await response.json();
    return [stdout, ...stderr, message].filter((it) => it !== '').join(' ');
  } catch {
    return 'The program does not answer. Whether it was done is not known: look at the rollout.';
  }
}
