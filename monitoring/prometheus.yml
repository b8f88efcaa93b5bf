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
    # Name the "http" address of each node, and correct the list when you replace a machine.
    static_configs:
      - targets: ['192.0.2.11:8001', '192.0.2.12:8001', '192.0.2.13:8001']
    # Or get the list from the nodes, through a TCP load balancer that outlives the machines. Nodes refuse this
    # path through an HTTP proxy, and accept only known host names, such as that of publicUrl.
    # http_sd_configs:
    #   - url: http://chat.example.com:8001/metrics/targets
