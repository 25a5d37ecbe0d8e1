name: spring-boot
# No image name shows a Spring Boot app, so the workload names this profile in its annotation.
paths: [/config]
http:
  port: 8080
  path: /actuator/refresh
  portFlags: [--management.server.port, -Dmanagement.server.port, --server.port, -Dserver.port]
  # Which of these applies depends on whether the actuator has a port of its own.
  unlessFlags:
    - --server.servlet.context-path
    - --management.server.base-path
    - --management.endpoints.web.base-path
