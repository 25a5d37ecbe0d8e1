import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderRows, type Table } from './findings.ts';

const render = (table: Omit<Table, 'title' | 'description'>, broken: string[] = []) =>
  renderRows('link', { tables: [{ title: '', description: '', ...table }], broken });

test('a figure is bold if it is above its target, or was not measured', () => {
  const rows = [
    ['RSS', '5', 5, 6],
    ['writes', 0, 0, Number.NaN],
    ['CPU', '', 1, 2],
    ['logs', '1 a pod', 3, '-'],
  ];
  assert.deepEqual(render({ columns: ['', 'target', 'few', 'many'], rows }), [
    '| `link` | RSS | few: 5; many: **6** | 5 |',
    '|  | writes | few: 0; many: **NaN** | 0 |',
    '|  | CPU | few: 1; many: 2 |  |',
    '|  | logs | few: 3 | 1 a pod |',
  ]);
});

test('a target applies only to the judged columns', () => {
  const columns = ['', 'calls', 'p99', 'target'];
  assert.deepEqual(render({ columns, judged: ['p99'], rows: [['small', 99, '11 (9, 13)', 10]] }), [
    '| `link` | small | calls: 99; p99: **11 (9, 13)** | 10 |',
  ]);
});

test('a failure is one row', () => {
  assert.deepEqual(render({ columns: [], rows: [] }, ['a | b\nmore']), [
    '| `link` | a \\| b | **failed** |  |',
  ]);
});
