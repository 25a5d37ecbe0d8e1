name: gunicorn
commands: [gunicorn]
canRunTwice: true
