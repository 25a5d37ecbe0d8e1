name: litellm
images: [litellm]
commands: [litellm]
canRunTwice: true
