# An example: put in your own names and addresses.
# One job is one cluster. Its name must begin with "conclave": the alert rules look for that.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

# Where Alertmanager listens. Without this, alerts reach nobody.
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['127.0.0.1:9093']

scrape_configs:
  - job_name: conclave
    # Every node lists all nodes, so replacing a machine needs no change here. Use the address of your proxy,
    # which outlives the machines. While it does not respond, Prometheus keeps the last list.
    http_sd_configs:
      - url: https://chat.example.com/metrics/targets
    # Without such an address, name the "http" address of each node instead, and correct the list when you
    # replace a machine:
    # static_configs:
    #   - targets: ['192.0.2.11:8001', '192.0.2.12:8001', '192.0.2.13:8001']
