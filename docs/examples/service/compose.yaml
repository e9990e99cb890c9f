services:
  web:
    build: .
    command: [--dns=web]
    deploy: { replicas: 3 }
    stop_grace_period: 70s
    volumes: ["/etc/rookery:/etc/rookery:ro"]
