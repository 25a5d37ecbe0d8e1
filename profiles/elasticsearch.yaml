name: elasticsearch
images: [elasticsearch, opensearch]
commands: [elasticsearch, opensearch]
holdsState: true
