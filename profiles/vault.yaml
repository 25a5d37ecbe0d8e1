name: vault
images: [vault]
commands: [vault]
holdsState: true
