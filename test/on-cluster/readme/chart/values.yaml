# Where nginx sends orders. The same nginx plays the backend, on port 8081.
backendPort: 8081
