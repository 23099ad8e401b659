package plain;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@RestController
public class Plain {
    @Value("${shop.color}")
    private String color;

    public static void main(String[] args) {
        SpringApplication.run(Plain.class, args);
    }

    @GetMapping("/color")
    String color() {
        return color;
    }
}
