import { h, show } from './dom.mjs';
import { request } from './live.mjs';

const labelOf = ({ name }) => name[0].toUpperCase() + name.slice(1);

const QUESTIONS = {
  required: 'Why should it succeed now?',
  optional: 'Why? (optional, others see it)',
};

/** The actions of the chosen policy. */
let known = { key: '', offers: [] };
/** A slow answer must not replace the answer to a later question. */
const questions = { asked: 0, answered: 0 };

/** Fetches the policy's actions. `onNews` is called if the list has changed. */
export async function fetchActions({ namespace, name }, onNews) {
  const key = `${namespace}/${name}`;
  const number = ++questions.asked;
  try {
    const response = await request(`/actions?${new URLSearchParams({ namespace, policy: name })}`);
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
export function actionButtons({ namespace, name }) {
  if (known.key !== `${namespace}/${name}`) return null;
  const missingRights = new Set(
    known.offers.filter(({ hasRight }) => !hasRight).map((it) => it.whyUnavailable),
  );
  const note = missingRights.size > 0 && h('p.muted', {}, [...missingRights].join(' '));
  return h(
    'div.actions',
    { role: 'group', 'aria-label': 'Actions', 'data-key': 'actions' },
    known.offers.map(button),
    note,
  );
}

function button(action) {
  const { name, effect, whyUnavailable } = action;
  const attributes = {
    type: 'button',
    'data-key': KEYS[name] ?? name,
    'data-action': name,
    title: whyUnavailable ?? effect,
  };
  return h(
    'button',
    { ...attributes, 'aria-disabled': whyUnavailable === null ? null : 'true' },
    labelOf(action),
  );
}

/** Shows the effect of the action, and runs the action if the user confirms. */
export function openActionDialog({ namespace, name }, actionName) {
  const action = known.offers.find((it) => it.name === actionName);
  const dialog = document.getElementById('action-dialog');
  const args = action.reason === 'required' ? [...action.args, "--reason '…'"] : action.args;
  const command = `kubectl reload ${args.join(' ')}${action.target === null ? '' : ` -n ${namespace}`}`;
  const close = h(
    'button',
    { type: 'button', 'data-close': true },
    action.whyUnavailable === null ? 'Cancel' : 'Close',
  );
  const act = h(
    `button.confirm${['abort', 'undo', 'freeze'].includes(action.name) ? '.danger' : ''}`,
    { type: 'submit' },
    labelOf(action),
  );
  const reason = h('input', {
    id: 'reason',
    maxlength: '180',
    autocomplete: 'off',
    required: action.reason === 'required',
  });
  const statusLine = h('p.result', { role: 'status' });
  const form = h(
    'form',
    {},
    h(
      'h2',
      { id: 'action-title' },
      `${labelOf(action)} ${action.target === null ? namespace : name}`,
    ),
    h('p', {}, action.whyUnavailable ?? action.effect),
    action.whyUnavailable === null && [
      action.reason !== 'none' && [h('label', { for: 'reason' }, QUESTIONS[action.reason]), reason],
      h('p.muted', {}, 'The same in a terminal:'),
      h('code.command', {}, command),
    ],
    statusLine,
    h('div.dialog-buttons', {}, close, action.whyUnavailable === null && act),
  );
  const submit = async (event) => {
    event.preventDefault();
    act.disabled = true;
    show(statusLine, 'Sending the request…');
    const { effect, target } = action;
    show(
      statusLine,
      await done({ namespace, policy: name, name: action.name, effect, target, why: reason.value }),
    );
    act.remove();
    close.textContent = 'Close';
    close.focus();
  };
  form.addEventListener('submit', (event) => void submit(event));
  dialog.replaceChildren(form);
  dialog.showModal();
}

async function done(agreed) {
  try {
    const response = await request('/act', { method: 'POST', body: JSON.stringify(agreed) });
    const { stdout = '', stderr = [], message = '' } = await response.json();
    return [stdout, ...stderr, message].filter((it) => it !== '').join(' ');
  } catch {
    return 'The program does not answer. The action may not have been applied: check the rollout.';
  }
}
