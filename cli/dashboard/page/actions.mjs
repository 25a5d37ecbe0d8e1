// The buttons of a policy, such as Approve and Abort, and the dialog that confirms each action of
// a policy or of a shared change.

import { byId, h, show } from './dom.mjs';
import { request } from './live.mjs';
import { capitalize, policyKey } from './words.mjs';

/** @import { Outcome } from '../../terminal/outcome.ts' */
/** @import { ActionRequest } from '../actions.ts' */
/** @import { ChangePlan, ChangeRequest } from '../change-actions.ts' */
/** @import { OfferedAction } from '../offered-actions.ts' */
/** @import { PolicyView } from '../view.ts' */

const REASON_LABELS = {
  required: 'Why? (others see it)',
  optional: 'Why? (optional, others see it)',
};
/** These actions are confirmed with a red button. */
const DANGEROUS_ACTIONS = ['abort', 'undo', 'freeze'];
/**
 * Resume reuses the element of Pause, so the button keeps the focus.
 * @type {Record<string, string>}
 */
const ELEMENT_KEYS = { resume: 'pause', unfreeze: 'freeze' };

export const actionDialog = /** @type {HTMLDialogElement} */ (byId('action-dialog'));

/**
 * The actions that the server last offered, and the key of their policy.
 * @type {{ key: string, actions: readonly OfferedAction[] }}
 */
let offered = { key: '', actions: [] };
/** Requests are numbered, so that a slow response does not replace a newer one. */
let lastSent = 0;
let lastReceived = 0;

/**
 * Fetches the policy's actions, and calls `onChange` if the list has changed.
 * @param {PolicyView} policy
 * @param {() => void} onChange
 */
export async function fetchActions(policy, onChange) {
  const query = new URLSearchParams({ namespace: policy.namespace, policy: policy.name });
  const sequence = ++lastSent;
  try {
    const response = await request(`/actions?${query}`);
    const fetched = { key: policyKey(policy), actions: response.ok ? await response.json() : [] };
    if (sequence < lastReceived) return;
    lastReceived = sequence;
    const hasChanged = JSON.stringify(offered) !== JSON.stringify(fetched);
    offered = fetched;
    if (hasChanged) onChange();
  } catch {
    // The page already shows that the server is unreachable.
  }
}

/**
 * Renders a button for each action, and below them the rights that the user lacks.
 * @param {PolicyView} policy
 */
export function actionButtons(policy) {
  if (offered.key !== policyKey(policy)) return null;
  const forbidden = offered.actions.filter(({ hasRight }) => !hasRight);
  const missingRights = new Set(forbidden.map((action) => action.whyUnavailable));
  return h(
    'div.actions',
    { role: 'group', 'aria-label': 'Actions', 'data-key': 'actions' },
    offered.actions.map(actionButton),
    missingRights.size > 0 && h('p.muted', {}, [...missingRights].join(' ')),
  );
}

/**
 * The button of an unavailable action can still be pressed. Its dialog gives the reason.
 * @param {OfferedAction} action
 */
function actionButton({ name, effect, whyUnavailable }) {
  const attributes = {
    type: 'button',
    'data-key': `action ${ELEMENT_KEYS[name] ?? name}`,
    'data-action': name,
    title: whyUnavailable ?? effect,
    'aria-disabled': whyUnavailable === null ? null : 'true',
  };
  return h('button', attributes, capitalize(name));
}

/**
 * Asks the user to confirm the action, or explains why it is unavailable.
 * @param {PolicyView} policy
 * @param {string} actionName
 */
export function openActionDialog(policy, actionName) {
  const action = offered.actions.find(({ name }) => name === actionName);
  if (action === undefined) return;
  const subject =
    action.target === null ? policy.namespace : `${policy.name} in ${policy.namespace}`;
  const { name, effect, target, reason, whyUnavailable } = action;
  const send = (/** @type {string} */ why) =>
    post('/act', { namespace: policy.namespace, policy: policy.name, name, effect, target, why });
  const form = confirmationForm(name, reason, terminalCommand(policy, action), send);
  showDialog(
    `${capitalize(name)} ${subject}`,
    [whyUnavailable ?? effect],
    whyUnavailable === null && form,
  );
}

/**
 * Lists what the verb would do in each namespace, and asks the user to confirm it.
 * @param {ChangeRequest['verb']} verb
 * @param {string} address
 */
export async function openChangeDialog(verb, address) {
  const title = `${capitalize(verb)} ${address}`;
  showDialog(title, ['Checking each namespace…'], false);
  const heading = actionDialog.firstChild;
  /** @type {ChangePlan | { message: string }} */
  const plan = await request(`/change-plan?${new URLSearchParams({ verb, address })}`)
    .then((response) => response.json())
    .catch(() => ({ message: 'The program does not answer.' }));
  // The user may have closed the dialog, or opened another one.
  if (!actionDialog.open || actionDialog.firstChild !== heading) return;
  if ('message' in plan) return showDialog(title, [plan.message], false);
  const { lines, needsReason, digest } = plan;
  if (digest === null)
    return showDialog(title, [`There is nothing that you can ${verb} now.`, ...lines], false);
  const command = `kubectl reload ${verb} ${address} --yes${needsReason ? " --reason '…'" : ''}`;
  const send = (/** @type {string} */ why) =>
    post('/act-on-change', { verb, address, digest, why });
  const reason = needsReason ? 'required' : 'optional';
  showDialog(title, lines.map(capitalize), confirmationForm(verb, reason, command, send));
}

/**
 * @param {string} title
 * @param {readonly string[]} lines
 * @param {Node | false} form
 */
function showDialog(title, lines, form) {
  actionDialog.close();
  actionDialog.replaceChildren(
    h('h2', { id: 'action-title' }, title),
    ...lines.map((line) => h('p.effect', {}, line)),
    form || h('div.dialog-buttons', {}, closeButton('Close')),
  );
  actionDialog.showModal();
}

/**
 * The form sends the action once, and then shows the result.
 * @param {string} name
 * @param {OfferedAction['reason']} reason
 * @param {string} command
 * @param {(why: string) => Promise<string>} send
 */
function confirmationForm(name, reason, command, send) {
  const confirmTag = DANGEROUS_ACTIONS.includes(name) ? 'button.confirm.danger' : 'button.confirm';
  const confirmButton = h(confirmTag, { type: 'submit' }, capitalize(name));
  const cancelButton = closeButton('Cancel');
  const result = h('p.result', { role: 'status' });
  const form = h(
    'form',
    {},
    reason !== 'none' && reasonField(reason),
    h('p.muted', {}, 'The same in a terminal:'),
    h('code.command', {}, command),
    result,
    h('div.dialog-buttons', {}, cancelButton, confirmButton),
  );
  const submit = async () => {
    const why = form.querySelector('input')?.value ?? '';
    confirmButton.setAttribute('disabled', '');
    show(result, 'Sending the request…');
    show(result, await send(why));
    confirmButton.remove();
    cancelButton.textContent = 'Close';
    cancelButton.focus();
  };
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    void submit();
  });
  return form;
}

/** @param {'required' | 'optional'} reason */
function reasonField(reason) {
  const required = reason === 'required';
  return [
    h('label', { for: 'reason' }, REASON_LABELS[reason]),
    h('input', {
      id: 'reason',
      maxlength: '180',
      autocomplete: 'off',
      required,
      // `required` alone accepts spaces.
      pattern: required && '.*\\S.*',
      title: required && 'Write a few words.',
    }),
  ];
}

/**
 * The page's click handler closes the dialog when it sees `data-close`.
 * @param {string} label
 */
function closeButton(label) {
  return h('button', { type: 'button', 'data-close': true }, label);
}

/**
 * @param {PolicyView} policy
 * @param {OfferedAction} action
 */
function terminalCommand({ namespace }, { args, reason, target }) {
  const reasonFlag = reason === 'required' ? " --reason '…'" : '';
  const namespaceFlag = target === null ? '' : ` -n ${namespace}`;
  return `kubectl reload ${args.join(' ')}${reasonFlag}${namespaceFlag}`;
}

/**
 * Returns the command's output, or an error message.
 * @param {string} path
 * @param {ActionRequest | ChangeRequest} body
 */
async function post(path, body) {
  try {
    const response = await request(path, { method: 'POST', body: JSON.stringify(body) });
    /** @type {Partial<Outcome> & { message?: string }} */
    const { stdout = '', stderr = [], message = '' } = await response.json();
    return [stdout, ...stderr, message].filter((it) => it !== '').join(' ');
  } catch {
    return 'The program does not answer. The action may not have been applied: check the rollout.';
  }
}
