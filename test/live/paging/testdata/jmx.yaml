# The JMX exporter reads only the MBeans that rules.yaml needs, so that a scrape takes no CPU time from Kafka.
lowercaseOutputName: true
includeObjectNames:
  - kafka.server:type=ReplicaManager,*
  - kafka.controller:type=KafkaController,*
  - kafka.log:type=LogManager,*
rules:
  - pattern: 'kafka\.(server|controller|log)<type=(\w+), name=(\w+)><>Value'
    name: kafka_$1_$2_$3
    type: GAUGE
