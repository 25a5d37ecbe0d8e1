/** The programs that `make judge` records. Each one passes `/orders` and one more route on to the database, and logs as its image does. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The config of one process. It listens on `port`, and may use `port + 1` for its metrics page. */
export type Config = {
  readonly port: number;
  readonly databasePort: number;
  /** The database knows each process by its password. */
  readonly password: string;
  readonly timeoutMs: number;
  readonly route: string;
};

/** `installed`: the folder of install.sh. `folder`: for this process's files. */
type Program = (
  config: Config,
  installed: string,
  folder: string,
) => { readonly command: readonly string[]; readonly page?: string };

export const PROGRAMS: Readonly<Record<string, Program>> = {
  nginx: ({ port, databasePort, password, timeoutMs, route }, installed, folder) => {
    const pass = `{ proxy_pass http://127.0.0.1:${databasePort}; proxy_set_header x-password ${password}; proxy_read_timeout ${timeoutMs}ms; }`;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
      .map((it) => `${it}_temp_path ${folder}/${it};`)
      .join(' ');
    const file = write(
      folder,
      `daemon off; master_process off; pid ${folder}/pid; error_log stderr notice; events {}
      http { access_log /dev/stdout; ${temporary} server { listen 127.0.0.1:${port}; location /orders ${pass} location ${route} ${pass} } }`,
    );
    return { command: [`${installed}/usr/sbin/nginx`, '-e', 'stderr', '-c', file] };
  },
  HAProxy: ({ port, databasePort, password, timeoutMs, route }, installed, folder) => {
    const file = write(
      folder,
      `global
        log stdout format raw local0
        nbthread 1
        maxconn 200
      defaults
        mode http
        timeout connect 120s
        timeout client 120s
        timeout server ${timeoutMs}ms
      frontend web
        bind 127.0.0.1:${port}
        log global
        option httplog
        use_backend database if { path /orders ${route} }
      frontend metrics
        bind 127.0.0.1:${port + 1}
        http-request use-service prometheus-exporter
      backend database
        http-request set-header x-password ${password}
        server database 127.0.0.1:${databasePort}\n`,
    );
    return {
      command: [`${installed}/usr/sbin/haproxy`, '-db', '-f', file],
      page: `http://127.0.0.1:${port + 1}/metrics`,
    };
  },
  Envoy: ({ port, databasePort, password, timeoutMs, route }, installed, folder) => {
    const at = (number: number) => ({
      socket_address: { address: '127.0.0.1', port_value: number },
    });
    const typed = (type: string, fields = {}) => ({
      name: type,
      typed_config: { '@type': `type.googleapis.com/envoy.extensions.${type}`, ...fields },
    });
    const routes = ['/orders', route].map((path) => ({
      match: { path },
      route: { cluster: 'database', timeout: `${timeoutMs / 1000}s` },
    }));
    const manager = typed('filters.network.http_connection_manager.v3.HttpConnectionManager', {
      stat_prefix: 'web',
      access_log: [typed('access_loggers.stream.v3.StdoutAccessLog')],
      http_filters: [typed('filters.http.router.v3.Router')],
      route_config: {
        request_headers_to_add: [{ header: { key: 'x-password', value: password } }],
        virtual_hosts: [{ name: 'all', domains: ['*'], routes }],
      },
    });
    const endpoints = [{ lb_endpoints: [{ endpoint: { address: at(databasePort) } }] }];
    const config = {
      admin: { address: at(port + 1) },
      static_resources: {
        listeners: [{ address: at(port), filter_chains: [{ filters: [manager] }] }],
        clusters: [
          {
            name: 'database',
            connect_timeout: '120s',
            load_assignment: { cluster_name: 'database', endpoints },
          },
        ],
      },
    };
    const file = write(folder, JSON.stringify(config), 'envoy.json');
    return {
      command: [
        `${installed}/envoy/_bin/envoy`,
        '-c',
        file,
        '--concurrency',
        '1',
        '--disable-hot-restart',
        '--file-flush-interval-msec',
        '100',
      ],
      page: `http://127.0.0.1:${port + 1}/stats/prometheus`,
    };
  },
  'Node.js': ({ port, databasePort, password, timeoutMs, route }, installed) => {
    const app = `
      const load = require('node:module').createRequire('${installed}/');
      const exporter = new (load('@opentelemetry/exporter-prometheus').PrometheusExporter)({ host: '127.0.0.1', port: ${port + 1} });
      const meters = new (load('@opentelemetry/sdk-metrics').MeterProvider)({ readers: [exporter] });
      new (load('@opentelemetry/instrumentation-http').HttpInstrumentation)().setMeterProvider(meters);
      const log = load('pino-http')();
      load('http').createServer(async (request, response) => {
        log(request, response);
        if (!['/orders', '${route}'].includes(request.url)) return response.writeHead(404).end();
        try {
          const options = { headers: { 'x-password': '${password}' }, signal: AbortSignal.timeout(${timeoutMs}) };
          const answer = await fetch('http://127.0.0.1:${databasePort}', options);
          if (!answer.ok) throw new Error(await answer.text());
          response.end(await answer.text());
        } catch (err) {
          request.log.error({ err }, 'the database failed');
          response.writeHead(500).end();
        }
      }).listen(${port}, '127.0.0.1');`;
    return { command: [process.execPath, '-e', app], page: `http://127.0.0.1:${port + 1}/metrics` };
  },
  'Spring Boot': ({ port, databasePort, password, timeoutMs, route }, installed) => {
    const properties = {
      'server.address': '127.0.0.1',
      'server.port': port,
      'management.endpoints.web.exposure.include': 'prometheus',
      database: `http://127.0.0.1:${databasePort}`,
      password,
      timeout: timeoutMs,
      route,
    };
    const java = [
      'java',
      '-Xmx128m',
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-jar',
      `${installed}/spring/target/shop.jar`,
    ];
    const command = [
      ...java,
      ...Object.entries(properties).map(([key, value]) => `--${key}=${value}`),
    ];
    return { command, page: `http://127.0.0.1:${port}/actuator/prometheus` };
  },
};

function write(folder: string, text: string, name = 'config'): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}
