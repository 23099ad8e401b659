package shop;

import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.Lease;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Added to the example's shop, it shows the tests what the application sees. */
@RestController
@EnableConfigurationProperties({Probe.Mutable.class, Probe.Fixed.class})
class Probe {
    @ConfigurationProperties("shop")
    public static class Mutable {
        private int pool = 1;
        private List<String> hosts = new ArrayList<>();
        private Map<String, String> limits = new TreeMap<>();

        public int getPool() {
            return pool;
        }

        public void setPool(int pool) {
            this.pool = pool;
        }

        public List<String> getHosts() {
            return hosts;
        }

        public void setHosts(List<String> hosts) {
            this.hosts = hosts;
        }

        public Map<String, String> getLimits() {
            return limits;
        }

        public void setLimits(Map<String, String> limits) {
            this.limits = limits;
        }
    }

    @ConfigurationProperties("shop")
    record Fixed(String color, Integer shelves) {}

    /** Like a DataSourceProperties, it has a prefix that its factory method overrides. */
    @ConfigurationProperties("unused")
    public static class Mail {
        private String sender;
        private List<String> relays = new ArrayList<>();

        public void setSender(String sender) {
            this.sender = sender;
        }

        public String getSender() {
            return sender;
        }

        public void setRelays(List<String> relays) {
            this.relays = relays;
        }

        public List<String> getRelays() {
            return relays;
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class MailConfiguration {
        @Bean
        @ConfigurationProperties("mail.out-box")
        Mail mail(@Value("${mail.port:25}") int port) {
            Mail mail = new Mail();
            mail.setSender("code");
            return mail;
        }
    }

    @RestController
    @RefreshScope
    static class Retries {
        @Value("${retries:1}")
        private int retries;

        @GetMapping("/retries")
        int retries() {
            return retries;
        }
    }

    private final ApplicationContext context;
    private final Mutable mutable;
    private final Client client;

    Probe(ApplicationContext context, Mutable mutable, Client client) {
        this.context = context;
        this.mutable = mutable;
        this.client = client;
    }

    /** Default properties have the lowest precedence that a user can choose. */
    public static void main(String[] args) {
        String property = System.getenv().getOrDefault("DEFAULT_PROPERTY", "unused=");
        new SpringApplicationBuilder(Shop.class).properties(property).initializers(Probe::addLate).run(args);
    }

    /** It overrides the endpoints when Spring has read all configuration, as @DynamicPropertySource does. */
    private static void addLate(ConfigurableApplicationContext context) {
        String endpoints = System.getenv("LATE_ENDPOINTS");
        if (endpoints != null) {
            MapPropertySource late = new MapPropertySource("late", Map.of("witan.endpoints", endpoints));
            context.getEnvironment().getPropertySources().addFirst(late);
        }
    }

    @GetMapping("/beans")
    String beans() {
        return Arrays.stream(context.getBeanDefinitionNames())
                .filter(name -> name.matches("witan[A-Z].*"))
                .sorted()
                .toList()
                .toString();
    }

    @GetMapping("/property")
    String property(@RequestParam String name) {
        return context.getEnvironment().getProperty(name, "unset");
    }

    @GetMapping("/bean")
    String bean() {
        return mutable.getPool() + " " + mutable.getHosts() + " " + mutable.getLimits();
    }

    @GetMapping("/mail")
    String mail() {
        Mail mail = context.getBean(Mail.class);
        return mail.getSender() + " " + mail.getRelays();
    }

    @GetMapping("/record")
    String fixed() {
        return context.getBean(Fixed.class).color();
    }

    @GetMapping("/level")
    String level(@RequestParam String name) {
        return ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(name)).getEffectiveLevel().toString();
    }

    @GetMapping("/lock")
    String lock() {
        try (Lease lease = client.lock("nightly")) {
            return "locked";
        }
    }

    /** Counts the library's threads that follow a key. A leaked client would add one. */
    @GetMapping("/followers")
    long followers() {
        return Thread.getAllStackTraces().values().stream()
                .filter(stack -> Arrays.toString(stack).contains("witan.Poller.follow"))
                .count();
    }

    @GetMapping("/services")
    String services() {
        return context.getBean(DiscoveryClient.class).getServices().toString();
    }

    @GetMapping("/instances")
    String instances(@RequestParam String name) {
        return context.getBean(DiscoveryClient.class).getInstances(name).stream()
                .map(instance -> instance.getUri().toString())
                .sorted()
                .toList()
                .toString();
    }

    @GetMapping("/readiness")
    String readiness(@RequestParam ReadinessState state) {
        AvailabilityChangeEvent.publish(context, state);
        return "published";
    }
}
