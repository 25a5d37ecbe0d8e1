apiVersion: v2
name: web
version: 1.0.0
description: An ordinary chart with a checksum annotation. It knows nothing of Fleet Reload.
