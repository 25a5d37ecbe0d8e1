name: spring-boot
# No image name shows a Spring Boot app, so the workload names this profile in its annotation.
paths: [/config]
http: { port: 8080, path: /actuator/refresh, unlessFlags: [--server.port, --management.server.port] }
